package tablecheck_test

import (
	"fmt"
	"testing"
)

// batch returns a file of Spark's log. The output had another name when it was written.
func batch(paths ...string) string {
	text := "v1"
	for _, path := range paths {
		text += fmt.Sprintf("\n"+`{"path":"s3a://old/out/%s","size":1,"isDir":false,"action":"add"}`, path)
	}
	return text
}

func TestSparkProof(t *testing.T) {
	data := files{"p=a b/part-0.txt": "a", "p=2/part-1.txt": "b"}
	live := data.with(files{"_spark_metadata/0": batch("p=a%20b/part-0.txt"), "_spark_metadata/1": batch(), "_spark_metadata/2": batch("p=2/part-1.txt")})
	run(t, "Spark streaming", map[string]example{
		"live": whole(live, reads(2)),
		"failed task": {live.with(files{"p=2/part-2.txt": "c", "notes.txt": "n"}).below("t/"), map[string]outcome{
			"t/*/*.txt": refused("part-2.txt"), "t/p=2/*.txt": refused("part-2.txt"), "t/p=2/part-2.txt": refused("part-2.txt"),
			"t/p=a b/*.txt": reads(1), "t/notes.txt": reads(1),
		}},
		"other directories": {live.with(files{"r/2026/a.parquet": "a", "r/p=1/part-0.txt": "a", "p=2/r/a.parquet": "a"}).below("t/"), map[string]outcome{
			"t/r/2026": reads(1), "t/r/*/*.txt": reads(1), "t/p=2/r": reads(1), "t/**/*.txt": reads(3), "t": refused("is not part"),
		}},
		"compacted": whole(data.with(files{
			"_spark_metadata/8": batch("gone.txt"), "_spark_metadata/9.compact": batch("p=a%20b/part-0.txt"), "_spark_metadata/10": batch("p=2/part-1.txt"),
		}), reads(2)),
		"root like a partition": {files{"d=1/_spark_metadata/0": batch("d=1/p=2/part-1.txt"), "d=1/p=2/part-1.txt": "b"}, map[string]outcome{"d=1": reads(1)}},
		"gap":                   whole(live.without("_spark_metadata/1"), refused("lacks batch 1")),
		"missing":               whole(live.without("p=2/part-1.txt"), refused("was not found")),
		"unknown version":       whole(live.with(files{"_spark_metadata/3": "v2"}), refused("v1")),
	})
}
