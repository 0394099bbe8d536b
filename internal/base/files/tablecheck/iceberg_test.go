package tablecheck_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"
)

const uuid = "3f2a77c0-51d4-4e0b-9a63-0c1d2e3f4a5b"

// metadata returns a metadata file whose current snapshot has files of one byte each.
func metadata(dataFiles int) string {
	return fmt.Sprintf(`{"format-version":2,"current-schema-id":0,"schemas":[%s],"current-snapshot-id":9007199254740993,"snapshots":[`+
		`{"snapshot-id":9007199254740992,"summary":{"total-data-files":"7","total-files-size":"7","total-delete-files":"0"}},`+
		`{"snapshot-id":9007199254740993,"summary":{"total-data-files":"%d","total-files-size":"%[2]d","total-delete-files":"0"}}]}`,
		icebergSchema(0, `"id":3,"name":"v"`), dataFiles)
}

// icebergSchema has the columns v and s. The struct s has a field with some members.
func icebergSchema(id int, members string) string {
	return fmt.Sprintf(`{"type":"struct","schema-id":%d,"fields":[{"id":1,"name":"v","type":"long"},`+
		`{"id":2,"name":"s","type":{"type":"struct","fields":[{"type":"long",%s}]}}]}`, id, members)
}

func version(n int) string { return fmt.Sprintf("metadata/%05d-%s.metadata.json", n, uuid) }

// icebergTable has two data files, and a current metadata file.
func icebergTable(current string) files {
	return files{
		version(0): `{"format-version":2}`, version(1): current, "metadata/snap-1-0-" + uuid + ".avro": "x", "metadata/" + uuid + "-m0.avro": "x",
		"data/p=1/a.parquet": "a", "data/p=2/b.parquet": "b",
	}
}

func gzipped(text string) string {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	w.Write([]byte(text))
	w.Close()
	return b.String()
}

func TestIcebergProof(t *testing.T) {
	live := icebergTable(metadata(2))
	changed := func(from, to string) files { return icebergTable(strings.ReplaceAll(metadata(2), from, to)) }
	evolved := func(id int, members string) files {
		return changed(`"current-schema-id":0,"schemas":[`, fmt.Sprintf(`"current-schema-id":%d,"schemas":[%s,`, id, icebergSchema(id, members)))
	}
	hadoop := twoFiles.below("data/").with(files{"metadata/v10.metadata.json": metadata(2), "metadata/version-hint.text": "9"})
	for v := range 10 {
		hadoop[fmt.Sprintf("metadata/v%d.metadata.json", v)] = metadata(1)
		hadoop[fmt.Sprintf("metadata/.v%d.metadata.json.crc", v)] = "x"
	}
	everywhere := func(want outcome) map[string]outcome {
		return map[string]outcome{"w": want, "w/t/": want, "w/t/data": want, "w/t/**/*.parquet": want, "w/*/data/*/*": want, "w/t/*/*/*.parquet": want}
	}
	run(t, "Iceberg", map[string]example{
		"live":     {live.below("w/t/"), everywhere(reads(2))},
		"outdated": {icebergTable(metadata(1)).below("w/t/"), everywhere(refused("2 data files with 2 bytes, but its current snapshot has 1"))},
		"part":     {live.below("t/"), map[string]outcome{"t/data/p=1": reads(1), "t/data/p=2/b.parquet": reads(1), "t/metadata": reads(4), "t/**/*.json": reads(2)}},
		"part with the right totals": {icebergTable(metadata(1)).below("t/"), map[string]outcome{
			"t/data/p=1": refused("current snapshot has 1"), "t/data/p=2/b.parquet": refused("current snapshot has 1"),
		}},
		"converted from Hive": {files{"t/" + version(0): metadata(1), "t/p=1/a.parquet": "a", "t/p=1/b.parquet": "b"}, map[string]outcome{
			"t/p=1": refused("current snapshot has 1"), "t/*/*.parquet": refused("current snapshot has 1"),
		}},
		"empty":            whole(files{version(0): `{"format-version":2,"current-snapshot-id":-1}`}, reads(0)),
		"uncommitted":      whole(icebergTable(`{"format-version":2}`), refused("current snapshot has 0")),
		"missing":          whole(icebergTable(metadata(3)), refused("current snapshot has 3")),
		"other size":       whole(live.with(files{"data/p=1/a.parquet": "aa"}), refused("3 bytes")),
		"hidden files":     whole(live.with(files{"data/p=1/.a.parquet.crc": "x", "data/p=1_$folder$": ""}), reads(2)),
		"numbered":         whole(hadoop, reads(2)),
		"gzip":             whole(live.with(files{"metadata/00002-a.gz.metadata.json": gzipped(metadata(1))}), refused("current snapshot has 1")),
		"gzip, old name":   whole(icebergTable(metadata(1)).with(files{"metadata/v2.metadata.json.gz": gzipped(metadata(2))}), reads(2)),
		"gzip bomb":        whole(icebergTable(gzipped(metadata(2)+strings.Repeat(" ", 32<<20))), refused("larger than what Fletch checks")),
		"damaged":          whole(icebergTable("{"), refused("can't be read")),
		"two current":      whole(live.with(files{"metadata/00001-b.metadata.json": metadata(2)}), refused("only its catalog")),
		"two tables":       whole(live.with(files{"metadata/00000-b.metadata.json": metadata(0)}), refused("only its catalog")),
		"only manifests":   whole(live.without(version(0)).without(version(1)), refused("only its catalog")),
		"delete files":     whole(changed(`delete-files":"0"`, `delete-files":"1"`), refused("delete files")),
		"no totals":        whole(changed("total-delete-files", "other"), refused("lacks the totals")),
		"unknown version":  whole(changed(`"format-version":2`, `"format-version":9`), refused("format version 9")),
		"added column":     whole(evolved(1, `"id":4,"name":"w"`), reads(2)),
		"renamed column":   whole(evolved(1, `"id":3,"name":"w"`), refused(`"w" was renamed`)),
		"replaced column":  whole(evolved(1, `"id":4,"name":"v"`), refused(`"v" was renamed, or dropped`)),
		"default value":    whole(evolved(1, `"id":4,"name":"w","initial-default":5`), refused("default value")),
		"schemas removed":  whole(evolved(2, `"id":3,"name":"v"`), refused("earlier schemas")),
		"Delta Lake first": whole(appended.with(files{version(0): metadata(1)}), reads(2)),
		"no table": {files{"t/metadata/2026-01.metadata.json": "{}", "t/metadata/a-m1.avro": "x", "t/data/a.parquet": "a"}, map[string]outcome{
			"t": reads(3), "t/data": reads(1), "t/**/*.parquet": reads(1),
		}},
	})
}
