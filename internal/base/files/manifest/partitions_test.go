package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestFilesIn(t *testing.T) {
	const spark = "part-00000-0b1c2d3e-0000-4000-8000-123456789abc.c000.snappy.parquet"
	const goes, stays, foreign, spelled = "goes", "stays", "delete that file", "rename or delete that directory"
	m := Manifest{Parts: []Part{{Name: "a=1/part-00000.csv"}, {Name: "a=01/part-00001.csv"}}}
	for _, c := range []struct{ partition, file, want string }{
		{"a=1", "a=1/part-00000.csv", goes},
		{"a=1", "a=1/" + spark, goes},
		{"a=1", "a=1/." + spark + ".crc", goes},
		{"a=1", "a=1/part-00007-nightly-e1d3078851-3.csv", goes},
		{"a=1", "a=1/part-00007-nightly-e1d3078851-3.tsv.gz", goes},
		{"a=1", "a=1/part-00007-nightly-e1d3078851-3.pb", goes},
		{"a=1", "a=1/_committed_1", stays},
		{"a=1", "a=1/.note", stays},
		{"a=1", "a=01/part-00001.csv", stays}, // a job has written both as strings
		{"a=1", "a=10/" + spark, stays},
		{"a=1", "a=2/data_0.parquet", stays},
		{"a=1", "notes.txt", stays},
		{"a=x", "a=X/" + spark, stays},
		{"a=1/b=1", "a=1/b=2/" + spark, stays},
		{"a=1", "a=1/data_0.parquet", foreign},
		{"a=1", "a=1/part-0.parquet", foreign},
		{"a=1", "a=1/b=1/" + spark, foreign},
		{"a=1", "a=01/" + spark, spelled},
		{"a=1", "A=1/" + spark, spelled},
		{"a=New York", "a=New%20York/part-0.parquet", spelled},
		{"a=true", "a=True/part-0.parquet", spelled},
		{"a=__HIVE_DEFAULT_PARTITION__", "a=NULL/data_0.parquet", spelled},
	} {
		files, err := m.FilesIn([]string{c.partition}, []string{c.file})
		got := stays
		if err != nil {
			got = fmt.Sprint(err)
		} else if slices.Contains(files, c.file) {
			got = goes
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s, when %s is replaced: %s, want %s", c.file, c.partition, got, c.want)
		}
	}
}
