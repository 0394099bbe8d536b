package object_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/fileio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// onDiskAndInStore runs a test in both places. root ends in a slash.
func onDiskAndInStore(t *testing.T, test func(t *testing.T, root string, write func(name, text string))) {
	t.Run("disk", func(t *testing.T) {
		root := t.TempDir() + "/"
		test(t, root, func(name, text string) {
			must(t, os.MkdirAll(filepath.Dir(root+name), 0o777))
			must(t, os.WriteFile(root+name, []byte(text), 0o666))
		})
	})
	t.Run("store", func(t *testing.T) {
		m := new(objecttest.Memory)
		test(t, serve(m), func(name, text string) { put(t, m, name, text) })
	})
}

func TestGlobsOfDirectories(t *testing.T) {
	onDiskAndInStore(t, func(t *testing.T, root string, write func(name, text string)) {
		for _, name := range []string{
			"in/README", "in/01/a", "in/02/deep/b", "in/.git/c", "in/v1.2/d",
			"out/_SUCCESS", "out/day=1/a", "out/day=2/b", "under/_1/a", "under/_1/_SUCCESS",
			"mixed/may.txt", "mixed/june.txt/part-0", "spark/a.pq/part-0.pq", "spark/a.pq/notes", "spark/b.pq/part-0.pq",
			"void/may.txt", "void/june.txt/_SUCCESS",
			"e/x [12]/a.txt", "e/x [12]/{s}/b.txt", "e/x 1/c.txt", "e/y [/d.txt", "e/w?/e.txt", "e/wx/f.txt", "f/r/z [12]/a",
		} {
			write(name, "x")
		}
		for patterns, want := range map[string]string{
			"in/*/":                    "in/01/a in/02/deep/b in/v1.2/d",
			"in/0*":                    "in/01/a in/02/deep/b",
			"in/{01,02/deep}":          "in/01/a in/02/deep/b",
			"in/*":                     "in/README",
			"in/R*/":                   "error: matches",
			"out/*":                    "out/day=1/a out/day=2/b",
			"under/_*":                 "under/_1/a",
			"mixed/*":                  "mixed/may.txt",
			"mixed/j*.txt":             "mixed/june.txt/part-0",
			"mixed/*.txt":              "error: mixed/june.txt mixed/*.txt/",
			"mixed/**/*.txt":           "error: mixed/june.txt",
			"mixed/*.txt|mixed/*.txt/": "mixed/june.txt/part-0 mixed/may.txt",
			"mixed/*.txt|mixed/*/*":    "mixed/june.txt/part-0 mixed/may.txt",
			"void/*.txt":               "void/may.txt",
			"spark/**/*.pq":            "spark/a.pq/part-0.pq spark/b.pq/part-0.pq",
			"e/x [12]/*.txt":           "e/x [12]/a.txt",
			"e/x [12]/":                "e/x [12]/a.txt e/x [12]/{s}/b.txt",
			"e/x [12]/*/":              "e/x [12]/{s}/b.txt",
			"e/x [12]/{s}/*":           "e/x [12]/{s}/b.txt",
			"e/x [12]/c*":              "error: matches",
			"e/x [13]/*.txt":           "e/x 1/c.txt",
			"e/y [/*.txt":              "e/y [/d.txt",
			"e/w?/*.txt":               "e/w?/e.txt",
			"f/*/z [12]/*":             "f/r/z [12]/a",
		} {
			splits, err := listing.Splits(t.Context(), strings.Split(root+strings.ReplaceAll(patterns, "|", "|"+root), "|"))
			if words, fails := strings.CutPrefix(want, "error: "); fails {
				faulttest.Want(t, err, fault.Permanent, strings.Fields(words)...)
			} else if got := strings.Join(namesOf(splits, root), " "); got != want || err != nil {
				t.Errorf("%s: %q, %v; want %q", patterns, got, err, want)
			}
		}
	})
}

// What a glob means must not change once its files are consumed.
func TestGlobsOfDirectoriesWithNewFiles(t *testing.T) {
	onDiskAndInStore(t, func(t *testing.T, root string, write func(name, text string)) {
		outputs := t.TempDir()
		load := func(output, pattern, want string) {
			t.Helper()
			job := engine.NewJob("load")
			textio.WriteWith(textio.ReadWith(job, root+pattern, source.OnlyNewFiles()), outputs+output, sink.Append())
			_, err := local.Run(t.Context(), job, local.Config{})
			got := []string{fmt.Sprint(err)}
			if err == nil {
				got, err = local.Collect(t.Context(), textio.Read(engine.NewJob("read"), outputs+output))
				must(t, err)
			}
			if slices.Sort(got); !strings.Contains(fmt.Sprint(got), want) {
				t.Errorf("%s: %q, want %s", pattern, got, want)
			}
		}
		write("in/top", "top\n")
		write("in/1/a.txt/part.txt", "one\n")
		write("in/1/a.txt/notes", "notes\n")
		for range 2 {
			load("/files", "in/*", "[top]")
			load("/deep", "in/**/*.txt", "[one]")
			load("/days", "in/[12]", "[notes one]")
		}
		write("in/2/b", "two\n")
		load("/days", "in/[12]", "[notes one two]")

		write("days/1/a", "one\n")
		load("/stray", "days/*", "[one]")
		write("days/2/b", "two\n")
		write("days/stray", "stray\n")
		load("/stray", "days/*", "days/*/ to read only the directories")
		load("/stray", "days/*/", "[one two]")

		write("first/a", "a\n")
		load("/archived", "first/*", "[a]")
		write("later/done/a", "a\n")
		write("later/b", "b\n")
		load("/archived", "later/*", "[a b]")

		write("inbox/a", "a\n")
		load("/inbox", "inbox/*", "[a]")
		write("emptied/done/b", "b\n")
		load("/inbox", "emptied/*", "matches only directories")
		load("/inbox", "emptied/d*", "matches only directories")
	})
}

func TestPartOfAnotherSize(t *testing.T) {
	onDiskAndInStore(t, func(t *testing.T, root string, write func(name, text string)) {
		write("all/out/_SUCCESS", `{"job":"j-1-0","parts":[{"name":"d=1/h=1/part-00000.txt","bytes":4},
			{"name":"d=2/h=1/part-00001.txt","bytes":4},{"name":"d=3/h=1/part-00002.txt","bytes":4}]}`) // the last is deleted
		write("all/out/d=1/h=1/part-00000.txt", "a\nb\n")
		write("all/spark/_SUCCESS", "")
		write("all/spark/part-00000.txt", "s\n")
		for _, text := range []string{"c\nd\n", "c\n", "", "c\nd\ne\n"} {
			write("all/out/d=2/h=1/part-00001.txt", text)
			for _, pattern := range []string{
				"all", "all/out", "all/out/d=2", "all/out/d=2/h=1/", "all/*/d=2", "all/out/d=*/*/part-*", "all/**/*.txt",
				"all/out/d=2/h=1/part-00001.txt",
			} {
				if _, err := listing.Splits(t.Context(), []string{root + pattern}); len(text) == 4 {
					must(t, err)
				} else {
					faulttest.Want(t, err, fault.Permanent, "part-00001.txt", "_SUCCESS says 4", "TablesAsFiles")
				}
			}
			_, err := listing.Splits(t.Context(), []string{root + "all/out/d=1"})
			must(t, err)
		}
		lines, err := local.Collect(t.Context(), textio.ReadWith(engine.NewJob("read"), root+"all/out", source.TablesAsFiles()))
		if err != nil || len(lines) != 5 {
			t.Errorf("as it is: %q, %v", lines, err)
		}
		_, err = local.Collect(t.Context(), fileio.Read(engine.NewJob("files"), root+"all/out"))
		faulttest.Want(t, err, fault.Permanent, "_SUCCESS says 4")
	})
}
