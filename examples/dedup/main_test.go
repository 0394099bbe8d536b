package main

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/examples/dedup/internal/shards"
	"fletch/examples/internal/exampletest"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/warcio"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func generate(t *testing.T, c shards.Config) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "shards")
	must(t, shards.Write(dir, c))
	return dir
}

func run(t *testing.T, input string, config local.Config, args ...string) (output string) {
	t.Helper()
	output = filepath.Join(t.TempDir(), "out")
	job, err := Job(append(args, "--wet", input+"/wet", "--json", input+"/json", "--output", output))
	must(t, err)
	_, err = local.Run(t.Context(), job, config)
	must(t, err)
	return output
}

func collect[T any](t *testing.T, d engine.Dataset[T]) []T {
	t.Helper()
	records, err := local.Collect(t.Context(), d)
	must(t, err)
	return records
}

// TestDamagedCrawl compares the outputs with what the URLs of the two intact shards say about their documents.
func TestDamagedCrawl(t *testing.T) {
	input := generate(t, shards.Config{Bytes: 3e6, Damaged: true})
	output := run(t, input, local.Config{MaxFailedRecords: 3})
	job := engine.NewJob("read")
	all, err := local.CollectWith(t.Context(), engine.Union(
		engine.Map(warcio.Read(job, input+"/wet/00001*"), fromWET), jsonio.Read[document](job, input+"/json/00001*"),
	), local.Config{MaxFailedRecords: 1})
	must(t, err)

	fate, keptOf, keptTexts := map[string]string{}, map[string]int{}, map[string]int{}
	for _, r := range collect(t, jsonio.Read[rejection](engine.NewJob("read"), output+"/rejected")) {
		fate[r.URL] += r.Reason
	}
	for _, d := range collect(t, parquetio.Read[document](engine.NewJob("read"), output+"/kept")) {
		fate[d.URL] += d.Text
		keptOf[strings.Split(d.URL, "/")[2]]++
		keptTexts[d.Text]++
	}
	near := 0
	for _, d := range all {
		url, got := strings.Split(d.URL, "/"), fate[d.URL]
		delete(fate, d.URL)
		switch family, kind := url[2], url[3]; {
		case kind != "original" && kind != "copy" && kind != "edit":
			if got != kind {
				t.Errorf("%s: %.20q", d.URL, got)
			}
		case got != "" && got != d.Text, keptOf[family] == 0, keptTexts[d.Text] > 1:
			t.Errorf("%s: %.20q; %d of its family are kept, %d with its text", d.URL, got, keptOf[family], keptTexts[d.Text])
		case keptTexts[d.Text] == 0:
			near++
		}
	}
	if len(fate) > 0 || near < 10 {
		t.Errorf("%d documents are not from the intact shards, and %d near duplicates are removed", len(fate), near)
	}
}

func TestSameBytes(t *testing.T) {
	input := generate(t, shards.Config{Bytes: 2e6})
	parts := func(config local.Config, seed string) exampletest.Files {
		output := run(t, input, config, "--seed", seed)
		names, err := filepath.Glob(output + "/*/part-*")
		must(t, err)
		files := exampletest.Files{}
		for _, name := range names {
			files[name[len(output):]], err = os.ReadFile(name)
			must(t, err)
		}
		return files
	}
	want := parts(local.Config{Parallelism: 1}, "1")
	if !maps.EqualFunc(parts(local.Config{Parallelism: 16, MemoryBytes: 64 << 20}, "1"), want, bytes.Equal) {
		t.Error("the bytes depend on the slots or the memory")
	}
	if parts(local.Config{}, "2").Text("/kept") == want.Text("/kept") {
		t.Error("the order does not depend on the seed")
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
