package local_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/textio"
	"fletch/local"
	"fletch/test/seed"
)

var digestFile = flag.String("digests", "", "file for the digests of the parts that TestRandomFiles writes")

// labelled has a label of few values, which Parquet stores in a dictionary, and a note that is mostly unique.
// They need quotes in CSV, and are not ASCII.
type labelled struct {
	Key, Label, Note string
	Value            int64
}

func labelledOf(r kv) labelled {
	label := strings.Repeat(`größer, "als" `, int(r.Value&7)) + "七"
	return labelled{r.Key, label, fmt.Sprint(r.Key, " ", label, " ", r.Value), r.Value}
}

// TestRandomFiles writes the results of random jobs in each format, and queries these files.
// make test-purego compares the digests of two builds.
func TestRandomFiles(t *testing.T) {
	var digests []string
	for i := range uint64(*randomJobs) {
		t.Chdir(t.TempDir())
		s, path := randomJob(seed.Get(t)+i, 30_000)
		for _, job := range []*engine.Job{writeFormats(s), queryFormats()} {
			if _, err := local.Run(t.Context(), job, local.Config{Partitions: 3}); err != nil {
				t.Fatalf("%v: %v", path, err)
			}
		}
		written := map[string]string{}
		for dir := range strings.FieldsSeq("text csv json parquet words from-csv from-json from-parquet some thirds top") {
			for name, content := range parts(files(t, dir)) {
				written[dir] += content
				digest := sha256.Sum256([]byte(content))
				digests = append(digests, fmt.Sprintf("%v %s/%s %x\n", path, dir, name, digest))
			}
		}
		var want []string
		for _, r := range s.want {
			want = append(want, fmt.Sprintln(labelledOf(r)))
		}
		slices.Sort(want)
		for _, dir := range []string{"text", "from-csv", "from-json", "from-parquet"} {
			if got := slices.Sorted(strings.Lines(written[dir])); !slices.Equal(got, want) {
				t.Errorf("%v: the %d lines of %s differ from the %d expected ones", path, len(got), dir, len(want))
			}
		}
	}
	if *digestFile != "" {
		slices.Sort(digests)
		write(t, *digestFile, strings.Join(digests, ""))
	}
}

func writeLabelled(in engine.Dataset[labelled], dir string) {
	textio.Write(engine.Map(in, func(r labelled) string { return fmt.Sprint(r) }), dir)
}

func writeFormats(s stream) *engine.Job {
	if !s.fixed {
		s.in = engine.SortBy(s.in, engine.Asc(func(r kv) kv { return r }))
	}
	records := engine.Map(s.in, labelledOf)
	writeLabelled(records, "text")
	csvio.Write(records, "csv")
	jsonio.Write(records, "json")
	parquetio.Write(records, "parquet")
	return records.Job()
}

// queryFormats reads what writeFormats wrote, in the ways that have assembly or tricks.
func queryFormats() *engine.Job {
	job := engine.NewJob("query")
	parquet := func(options ...parquetio.Option) engine.Dataset[labelled] {
		return parquetio.Read[labelled](job, "parquet", options...)
	}
	csvio.Write(engine.Count(engine.Words(textio.Read(job, "text"))), "words")
	writeLabelled(engine.Repartition(csvio.Read[labelled](job, "csv"), 2), "from-csv")
	writeLabelled(jsonio.Read[labelled](job, "json"), "from-json")
	writeLabelled(parquet(), "from-parquet")
	some := parquet(parquetio.Where("label", "!=", "七"), parquetio.Where("note", "contains", "七 1"))
	writeLabelled(engine.Distinct(some), "some")
	writeLabelled(parquet(parquetio.Where("value", "if", func(v int64) bool { return v%3 == 0 })), "thirds")
	writeLabelled(engine.TopN(parquet(), 20, engine.Desc(func(r labelled) int64 { return r.Value })), "top")
	return job
}
