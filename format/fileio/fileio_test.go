package fileio_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"github.com/apache/arrow/go/v15/arrow"
	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/fileio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/storagetest"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// directory makes a directory with files.
func directory(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// noise returns n bytes that can't be compressed.
func noise(n int) string {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{1}).Read(b)
	return string(b)
}

func gz(t testing.TB, text string) string { return string(storagetest.Zip(t, ".gz", []byte(text))) }

// described returns each file as name=content.
func described(files engine.Dataset[fileio.File]) engine.Dataset[string] {
	return engine.Map(files, func(f fileio.File) string { return nameOf(f) + "=" + string(f.Content) })
}

func nameOf(f fileio.File) string {
	return strings.TrimSuffix(filepath.Base(f.Path)+":"+f.Member, ":")
}

// expect checks what Read returns.
func expect(t *testing.T, pattern string, options []fileio.Option, want ...string) {
	t.Helper()
	got, err := local.CollectWith(t.Context(), described(fileio.Read(engine.NewJob("test"), pattern, options...)), local.Config{Check: true})
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %.60q, %v\nwant %.60q", got, err, want)
	}
}

func with(options ...fileio.Option) []fileio.Option { return options }

func expectError(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, w := range words {
		if err == nil || !strings.Contains(err.Error(), w) {
			t.Errorf("the error is %v, want one with %q", err, w)
		}
	}
}

// quarantining runs a job that may quarantine so many records, and returns the lines of its output and of its quarantine.
func quarantining(t *testing.T, lines engine.Dataset[string], most int) (got, failed []string) {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	textio.Write(lines, out)
	if _, err := local.Run(t.Context(), lines.Job(), local.Config{MaxFailedRecords: most, MemoryBytes: 64 << 20}); err != nil {
		t.Fatal(err)
	}
	read := func(glob string) (lines []string) {
		names, _ := filepath.Glob(filepath.Join(out, glob))
		for _, name := range names {
			text, _ := os.ReadFile(name)
			lines = append(lines, strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })...)
		}
		return lines
	}
	return read("part-*"), read("_quarantine.jsonl")
}

// names emits the name of a file before it reads the file, and ignores errors.
func names(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
	emit(nameOf(f))
	r.Read(make([]byte, 1))
	return nil
}

func TestReadTakesBytesAsTheyAre(t *testing.T) {
	large := noise(600_000)
	dir := directory(t, map[string]string{
		"a.png": "\x89PNG\r\n\x1a\n", "b.gz": gz(t, "text"), "c.txt": "\xef\xbb\xbfx\r\n", "empty": "", "large": large, "no.lz4": "\x01",
		"table/_delta_log/00000000000000000000.json": "{}", "table/part-0.parquet": "PAR1\x00", ".hidden": "h", "_SUCCESS": "",
	})
	want := []string{"a.png=\x89PNG\r\n\x1a\n", "b.gz=" + gz(t, "text"), "c.txt=\xef\xbb\xbfx\r\n", "empty=", "large=" + large, "no.lz4=\x01", "part-0.parquet=PAR1\x00"}
	expect(t, dir, nil, want...)
	expect(t, dir, with(source.Also(dir+"/**/.*")), append([]string{".hidden=h"}, want...)...)
}

func TestDecompress(t *testing.T) {
	long := strings.Repeat("\x00long", 100_000)
	dir := directory(t, map[string]string{"a.gz": gz(t, long) + gz(t, "more"), "b": string(storagetest.Zip(t, ".zst", []byte("%PDF-"))), "c": "\x00plain", "d": ""})
	expect(t, dir, with(fileio.Decompress()), "a.gz="+long+"more", "b=%PDF-", "c=\x00plain", "d=")

	whole := gz(t, long)
	for content, words := range map[string]string{whole[:len(whole)-1]: "truncated", "": "truncated", whole[:len(whole)-8] + "12345678": "damaged"} {
		_, err := local.Collect(t.Context(), fileio.Process(engine.NewJob("test"), directory(t, map[string]string{"x.gz": content}), names, fileio.Decompress()))
		expectError(t, err, "x.gz", words)
	}
}

func TestMistakes(t *testing.T) {
	job := engine.NewJob("test")
	fileio.Read(job, "x", fileio.Members("[a"))
	fileio.Process[int](job, "x", nil)
	expectError(t, job.Err(), "fileio.Read (", "not a valid glob", "fileio.Process (", "the function is nil")
}

// sparse makes files of zeros.
func sparse(t *testing.T, files int, size int64) string {
	t.Helper()
	dir := t.TempDir()
	for i := range files {
		name := filepath.Join(dir, fmt.Sprint("big", i))
		if err := errors.Join(os.WriteFile(name, nil, 0o644), os.Truncate(name, size)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLargerThanMemory(t *testing.T) {
	const size = 40 << 20
	config := local.Config{MemoryBytes: 64 << 20, MaxFailedRecords: 5}
	count := func(_ *engine.Task, _ fileio.File, r io.Reader, emit func(int64)) error {
		n, err := io.Copy(io.Discard, r)
		emit(n)
		return err
	}
	zeros := string(make([]byte, size))
	for pattern, options := range map[string][]fileio.Option{
		sparse(t, 1, size): nil,
		directory(t, map[string]string{"big.gz": gz(t, zeros)}):                 {fileio.Decompress()},
		directory(t, map[string]string{"big.tgz": gz(t, tarOf(t, "a", zeros))}): {fileio.Members()},
	} {
		_, err := local.CollectWith(t.Context(), fileio.Read(engine.NewJob("test"), pattern, options...), config)
		expectError(t, err, "big", "fileio.Process", "--memory")
		if got, err := local.CollectWith(t.Context(), fileio.Process(engine.NewJob("test"), pattern, count, options...), config); err != nil || !slices.Equal(got, []int64{size}) {
			t.Errorf("Process: %v, %v", got, err)
		}
	}
}

// A buffer that grows would allocate three times the content.
func TestCompressedContentIsJoinedOnce(t *testing.T) {
	const size = 24 << 20
	text := strings.Repeat(noise(1021), size/1021)
	for archive, option := range map[string]fileio.Option{gz(t, text): fileio.Decompress(), gz(t, tarOf(t, "a", text)): fileio.Members()} {
		files := fileio.Read(engine.NewJob("test"), directory(t, map[string]string{"x": archive}), option)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		intact, err := local.CollectWith(t.Context(), engine.Map(files, func(f fileio.File) bool { return string(f.Content) == text }), local.Config{MemoryBytes: 64 << 20})
		runtime.ReadMemStats(&after)
		if n := after.TotalAlloc - before.TotalAlloc; err != nil || !slices.Equal(intact, []bool{true}) || n > size*5/2 {
			t.Errorf("intact: %v, %d bytes were allocated, %v", intact, n, err)
		}
	}
}

func TestOneContentAtATime(t *testing.T) {
	const files, size = 64, 2 << 20
	var before runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	live := engine.Map(fileio.Read(engine.NewJob("test"), sparse(t, files, size)), func(f fileio.File) int64 {
		var now runtime.MemStats
		if strings.HasSuffix(f.Path, "7") {
			runtime.GC()
			runtime.ReadMemStats(&now)
		}
		return int64(now.HeapAlloc) - int64(before.HeapAlloc)
	})
	got, err := local.CollectWith(t.Context(), live, local.Config{MemoryBytes: 64 << 20, Parallelism: 1})
	if err != nil || len(got) != files || slices.Max(got) > 4*size {
		t.Errorf("live bytes: %v, %v", got, err)
	}
}

func TestSortSamplesWholeFiles(t *testing.T) {
	sizes := engine.Map(fileio.Read(engine.NewJob("test"), sparse(t, 3, 5<<20)), func(f fileio.File) int { return len(f.Content) })
	got, err := local.Collect(t.Context(), engine.SortBy(sizes, engine.Asc(func(n int) int { return n })))
	if err != nil || !slices.Equal(got, []int{5 << 20, 5 << 20, 5 << 20}) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestFailedFileLeavesNoRecords(t *testing.T) {
	dir := directory(t, map[string]string{"a": "1 2", "b": "3 error", "c": "4 panic", "d": "5 reject 6", "e": "7 later"})
	words := fileio.Process(engine.NewJob("test"), dir, func(t *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
		text, err := io.ReadAll(r)
		for word := range bytes.FieldsSeq(text) {
			switch string(word) {
			case "error":
				return errors.New("no number")
			case "panic":
				panic("no number")
			case "reject":
				_, err = t.Reject(f.Path, 2, word, errors.New("no number"))
			default:
				emit(string(word))
			}
		}
		return err
	})
	got, failed := quarantining(t, engine.Filter(words, func(w string) bool { return w != "later" || w[99] == 0 }), 4)
	if !slices.Equal(got, []string{"1", "2", "5", "6"}) || len(failed) != 4 {
		t.Fatalf("got %q, failed %q", got, failed)
	}
	for i, name := range []string{"b", "c", "d", "e"} {
		if !strings.Contains(failed[i], fmt.Sprintf(`"file":"%s/%s"`, dir, name)) {
			t.Errorf("%s does not name %s", failed[i], name)
		}
	}
}

func TestStorageErrorIsNotQuarantined(t *testing.T) {
	name := storagetest.PutBroken("fileio-broken", errors.New("the disk is on fire")).Path
	for _, options := range [][]fileio.Option{nil, {fileio.Decompress()}, {fileio.Members()}} {
		_, err := local.CollectWith(t.Context(), fileio.Process(engine.NewJob("test"), name, names, options...), local.Config{MaxFailedRecords: 5})
		expectError(t, err, name, "on fire")
	}
}

func TestFileChanges(t *testing.T) {
	content := noise(600_000)
	for words, change := range map[string]func(f *os.File){
		"truncated": func(f *os.File) { f.Truncate(300_000) },
		"rewritten": func(f *os.File) { f.WriteAt([]byte("other and longer"), int64(len(content))-5) },
		"":          func(f *os.File) { f.WriteAt([]byte("appended"), int64(len(content))) },
	} {
		got, err := local.CollectWith(t.Context(), fileio.Process(engine.NewJob("test"), directory(t, map[string]string{"log": content}),
			func(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
				first := make([]byte, 1)
				r.Read(first)
				file, _ := os.OpenFile(f.Path, os.O_WRONLY, 0)
				defer file.Close()
				change(file)
				rest, _ := io.ReadAll(r)
				emit(string(first) + string(rest))
				return nil
			}), local.Config{MaxFailedRecords: 5})
		if words != "" {
			expectError(t, err, "log", words)
		} else if err != nil || !slices.Equal(got, []string{content}) {
			t.Errorf("a file that grows: %d records, %v", len(got), err)
		}
	}
}

// A function that fails because a file could not be read must not get that file quarantined.
func TestErrorOfFileWins(t *testing.T) {
	const line = "a complete line\n"
	lines := func(onError func(error)) engine.Dataset[string] {
		dir := directory(t, map[string]string{"log": "x" + strings.Repeat(line, 40_000)})
		return fileio.Process(engine.NewJob("test"), dir, func(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
			r.Read(make([]byte, 1))
			os.Truncate(f.Path, 300_000)
			for buffered := bufio.NewReader(r); ; {
				text, err := buffered.ReadString('\n')
				if err == io.EOF {
					return nil
				}
				if emit(text); err != nil {
					onError(err)
					return nil
				}
			}
		})
	}
	ignore := func(error) {}
	complete := func(_ *engine.Task, text string, _ func(string)) error {
		if text != line {
			return errors.New("a bad line")
		}
		return nil
	}
	for name, in := range map[string]engine.Dataset[string]{
		"a panic":       lines(func(err error) { panic(err) }),
		"a later error": engine.Process(lines(ignore), complete),
		"a later panic": engine.Map(lines(ignore), func(text string) string { return text[:len(line)] }),
	} {
		_, err := local.CollectWith(t.Context(), in, local.Config{MaxFailedRecords: 5})
		if err == nil || strings.Count(err.Error(), "truncated") != 1 || strings.Contains(err.Error(), "panic") {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}

func TestSlicesOfContentDoNotKeepAllFiles(t *testing.T) {
	const files, size = 40, 1 << 20
	type found = engine.KV[string, string]
	var members []string
	for i, zeros := 0, string(make([]byte, size)); i < files; i++ {
		members = append(members, fmt.Sprint(i), zeros)
	}
	dir := directory(t, map[string]string{"x.zip": zipOf(t, members...)}) // one task reads all
	for name, consume := range map[string]func(engine.Dataset[found]) engine.Dataset[found]{
		"sink":    func(in engine.Dataset[found]) engine.Dataset[found] { return in },
		"scatter": func(in engine.Dataset[found]) engine.Dataset[found] { return engine.Repartition(in, 2) },
		"combine": func(in engine.Dataset[found]) engine.Dataset[found] {
			return engine.Reduce(in, func(a, _ string) string { return a })
		},
		"top": func(in engine.Dataset[found]) engine.Dataset[found] {
			return engine.TopN(in, files, engine.Asc(func(f found) string { return f.Key }))
		},
		"lookup": func(in engine.Dataset[found]) engine.Dataset[found] {
			sameKey := func(f *found, key *string) engine.Match { return engine.Equal(&f.Key, key) }
			return engine.AntiJoinOn(in, engine.FromSlice(in.Job(), []string{"none"}), sameKey)
		},
		"batches": func(in engine.Dataset[found]) engine.Dataset[found] {
			return engine.MapBatches[found, found](in, func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) { rec.Retain(); return rec, nil })
		},
	} {
		var contents []weak.Pointer[byte]
		alive := files
		heads := engine.Map(fileio.Read(engine.NewJob("test"), dir, fileio.Members()), func(f fileio.File) found {
			if contents = append(contents, weak.Make(&f.Content[0])); len(contents) == files {
				runtime.GC()
				alive = len(slices.DeleteFunc(contents, func(p weak.Pointer[byte]) bool { return p.Value() == nil }))
			}
			return engine.Pair(f.Member, unsafe.String(&f.Content[0], 4))
		})
		got, err := local.CollectWith(t.Context(), consume(heads), local.Config{MemoryBytes: 64 << 20, Parallelism: 1})
		if err != nil || len(got) != files || alive*size > 32<<20 {
			t.Errorf("%s: %d records, %d files in memory: %v", name, len(got), alive, err)
		}
	}
}
