package local_test

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/delta"
	"fletch/format/fileio"
	"fletch/format/parquetio"
	input "fletch/format/source"
	"fletch/internal/base/plan"
	"fletch/local"
)

var lfsPointer = "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("5e", 32) + "\nsize 1234\n"

func zipStored(text string) string {
	var b strings.Builder
	z := zip.NewWriter(&b)
	w, _ := z.CreateHeader(&zip.FileHeader{Name: "m"})
	io.WriteString(w, text)
	z.Close()
	return b.String()
}

func tarStored(texts ...string) string {
	var b strings.Builder
	w := tar.NewWriter(&b)
	for _, text := range texts {
		w.WriteHeader(&tar.Header{Name: "m", Size: int64(len(text))})
		io.WriteString(w, text)
	}
	w.Close()
	return gzipStored(b.String())
}

// firstWords reads the first word of each file. It fails on "error" and "panic".
func firstWords(option fileio.Option) wordReader {
	return func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		return fileio.Process(job, pattern, func(_ *engine.Task, _ fileio.File, r io.Reader, emit func(string)) error {
			head := make([]byte, 200)
			r.Read(head)
			word := strings.Fields(string(head))[0]
			if unless(word == "panic", 0); word == "error" {
				return os.ErrInvalid
			}
			emit(word)
			return nil
		}, option)
	}
}

func onlyFirst(read wordReader) wordReader {
	return func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
		return engine.Limit(read(job, pattern, o), 1)
	}
}

func TestPointers(t *testing.T) {
	dir, config := t.TempDir(), local.Config{}
	path := dir + "/a.gz"
	write(t, path, lfsPointer)
	copyWords(t, textWords, path, nil, config).wantError(t, "a.gz is a Git LFS pointer")
	copyWords(t, firstWords(nil), path, nil, config).wantError(t, "Git LFS")
	copyWords(t, jsonWords, path, nil, local.Config{MaxFailedRecords: 3}).wantError(t, "Git LFS")
	parquetWords := func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		return wordsIn(parquetio.Read[wordRow](job, pattern))
	}
	for _, read := range []wordReader{csvWords, jsonWords, parquetWords, firstWords(fileio.Members())} {
		copyWords(t, read, path, nil, config).wantError(t, "Git LFS")
	}
	write(t, path, zipStored(lfsPointer))
	copyWords(t, firstWords(fileio.Members()), path, nil, config).wantError(t, `member "m" is a Git LFS pointer`)

	os.Symlink(".git/annex/objects/Xk/2p/MD5E-s12--5e/MD5E-s12--5e", dir+"/link")
	copyWords(t, textWords, dir, nil, config).wantError(t, "git annex get")
	copyWords(t, textWords, dir+"/link", nil, config).wantError(t, "git annex get")
}

func TestPointersInATable(t *testing.T) {
	job, table := engine.NewJob("table"), t.TempDir()+"/table"
	delta.Write(engine.FromSlice(job, []wordRow{{"a"}}), table, delta.Create())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	for _, glob := range []string{"/*.parquet", "/_delta_log/*.json"} {
		paths, _ := filepath.Glob(table + glob)
		write(t, paths[0], lfsPointer)
		copyWords(t, func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
			return wordsIn(delta.Read[wordRow](job, pattern))
		}, table, nil, local.Config{}).wantError(t, "is a Git LFS pointer")
	}
}

func TestWrongChecksumIsNotBlamedOnARecord(t *testing.T) {
	path, words := t.TempDir()+"/a.gz", numberedWords("w", 80_000)
	for _, name := range []string{"csv", "jsonl"} {
		form := textForms[name]
		write(t, path, strings.Replace(gzipStored(form.of(words...)), "w0001", `",x,"`, 1))
		c := copyWords(t, form.read, path, nil, local.Config{})
		if c.wantError(t, "the compressed file is damaged"); strings.Contains(fmt.Sprint(c.err), "such records") {
			t.Errorf("%s: %v", name, c.err)
		}
	}
	write(t, path, gzipStored("{}\nnot JSON\n"))
	copyWords(t, jsonWords, path, nil, local.Config{}).wantError(t, "such records")

	text := "sound" + strings.Repeat(" word", 20_000)
	for file, option := range map[string]fileio.Option{
		gzipStored(text): fileio.Decompress(), zipStored(text): fileio.Members(), tarStored(text): fileio.Members(),
	} {
		for _, garbled := range []string{"error", "panic"} {
			write(t, path, strings.Replace(file, "sound", garbled, 1))
			copyWords(t, firstWords(option), path, nil, local.Config{}).wantError(t, "is damaged")
		}
	}
}

func TestFailureDoesNotWaitForADistantChecksum(t *testing.T) {
	path := t.TempDir() + "/a.gz"
	write(t, path, gzipStored("text"))
	synctest.Test(t, func(t *testing.T) {
		bad := fault.WithClass(fault.User, errors.New("a bad record"))
		_, err := local.Collect(t.Context(), engine.From(engine.NewJob("endless"), engine.Source[string]{
			Op: "Read", Input: plan.Input{Patterns: []string{path}},
			Open: func(*engine.Task, plan.Split) (engine.Reader, error) { return nil, bad },
			Verify: func(t *engine.Task, _ plan.FileRange) error {
				<-t.Context().Done()
				return t.Context().Err()
			},
		}))
		if !errors.Is(err, bad) || !strings.Contains(err.Error(), "gzip -t") {
			t.Errorf("got %v", err)
		}
	})
}
