package local_test

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

// The tests of this file replace os.Stdin, os.Stdout and os.Stderr, so they can't run in parallel.

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// redirect replaces a standard file until the test ends, and then closes f.
func redirect(t *testing.T, standard **os.File, f *os.File) {
	was := *standard
	*standard = f
	t.Cleanup(func() {
		*standard = was
		f.Close()
	})
}

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		w.Close()
		r.Close()
	})
	return r, w
}

// pipeIn makes standard input a pipe that carries text.
func pipeIn(t *testing.T, text string) {
	r, w := newPipe(t)
	redirect(t, &os.Stdin, r)
	go func() {
		io.WriteString(w, text)
		w.Close()
	}()
}

// capture makes a standard file a new file, and returns a function that reads it.
func capture(t *testing.T, standard **os.File) func() string {
	f := must(os.CreateTemp(t.TempDir(), ""))
	redirect(t, standard, f)
	return func() string { return string(must(os.ReadFile(f.Name()))) }
}

// runPiped runs a job, and checks that it leaves no temporary files.
func runPiped(ctx context.Context, t *testing.T, config local.Config, declare func(*engine.Job)) error {
	t.Helper()
	job := engine.NewJob("piped")
	declare(job)
	config.TempDir = t.TempDir()
	_, err := local.Run(ctx, job, config)
	if left := must(os.ReadDir(config.TempDir)); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
	return err
}

// filter runs a job with in as its standard input, and returns its standard output.
func filter(t *testing.T, in string, config local.Config, declare func(*engine.Job)) (string, error) {
	t.Helper()
	pipeIn(t, in)
	printed := capture(t, &os.Stdout)
	err := runPiped(t.Context(), t, config, declare)
	return printed(), err
}

func mustFilter(t *testing.T, in string, declare func(*engine.Job)) string {
	t.Helper()
	out, err := filter(t, in, local.Config{}, declare)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func copyLines(job *engine.Job) { textio.Write(textio.Read(job, "-"), "-") }

// manyLines returns lines in increasing order. They make several splits, and do not fit into a pipe.
func manyLines() (lines []string) {
	for i := range 50_000 {
		lines = append(lines, fmt.Sprintf("%0200d\n", i))
	}
	return lines
}

type pipedRow struct {
	N int64 `fletch:"n"`
}

func TestEachFormatIsOneStream(t *testing.T) {
	type rows = engine.Dataset[pipedRow]
	readCSV := func(job *engine.Job) rows { return csvio.Read[pipedRow](job, "-") }
	for name, format := range map[string]struct {
		write func(rows, string)
		read  func(*engine.Job) rows
	}{
		"csv":     {csvio.Write[pipedRow], readCSV},
		"gzip":    {func(in rows, to string) { csvio.WriteWith(in, to, sink.Gzip()) }, readCSV},
		"zstd":    {func(in rows, to string) { csvio.WriteWith(in, to, sink.Zstd(), sink.Replace()) }, readCSV},
		"json":    {jsonio.Write[pipedRow], func(job *engine.Job) rows { return jsonio.Read[pipedRow](job, "-") }},
		"parquet": {parquetio.Write[pipedRow], func(job *engine.Job) rows { return parquetio.Read[pipedRow](job, "-") }},
		"arrow":   {arrowio.Write[pipedRow], func(job *engine.Job) rows { return arrowio.Read[pipedRow](job, "-") }},
	} {
		t.Run(name, func(t *testing.T) {
			for in, want := range map[string]string{"n\n1\n2\n3\n4\n": "n\n1\n4\n2\n3\n", "n\n": "n\n", "": "n\n"} {
				stream := mustFilter(t, in, func(job *engine.Job) { format.write(engine.Repartition(readCSV(job), 3), "-") })
				if name == "gzip" {
					if plain := string(must(io.ReadAll(must(gzip.NewReader(strings.NewReader(stream)))))); plain != want {
						t.Errorf("%q: the stream holds %q, want %q", in, plain, want)
					}
				}
				if got := mustFilter(t, stream, func(job *engine.Job) { csvio.Write(format.read(job), "-") }); got != want {
					t.Errorf("%q: got %q, want %q", in, got, want)
				}
			}
		})
	}
}

func TestStdoutKeepsTheOrder(t *testing.T) {
	lines := manyLines()
	in := strings.Join(lines, "")
	if mustFilter(t, in, copyLines) != in {
		t.Error("the copy differs")
	}
	slices.Reverse(lines)
	got, err := filter(t, in, local.Config{Partitions: 7}, func(job *engine.Job) {
		textio.Write(engine.SortBy(textio.Read(job, "-"), engine.Desc(func(line string) string { return line })), "-")
	})
	if err != nil || got != strings.Join(lines, "") {
		t.Errorf("the lines are not sorted; error %v", err)
	}
}

func TestStdoutHasTheFormOfItsFormat(t *testing.T) {
	type user struct {
		Name     string `json:"name"`
		Password string `json:"-"`
	}
	got := mustFilter(t, "", func(job *engine.Job) { jsonio.Write(engine.FromSlice(job, []user{{"ann", "secret"}}), "-") })
	if want := `{"name":"ann"}` + "\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStdinBesideFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("-", []byte("dash\n"), 0o600), os.WriteFile("standard input", []byte("namesake\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	got := mustFilter(t, "piped\n", func(job *engine.Job) {
		all := engine.Union(textio.ReadLines(job, "-", "./-", "standard input", "-"), textio.ReadLines(job, "-"))
		textio.Write(engine.Map(all, func(l textio.Line) string { return fmt.Sprint(l.Text, " ", filepath.IsAbs(l.File)) }), "-")
	})
	if want := "dash true\nnamesake true\npiped false\npiped false\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStdoutBesideADirectoryNamedDash(t *testing.T) {
	t.Chdir(t.TempDir())
	for range 2 {
		got, err := filter(t, "a\n", local.Config{Overwrite: true}, func(job *engine.Job) {
			lines := textio.Read(job, "-")
			textio.Write(lines, "-")
			textio.Write(lines, "./-")
		})
		if parts := must(filepath.Glob("-/part-*")); err != nil || got != "a\n" || len(parts) != 1 {
			t.Fatalf("printed %q, wrote %v, error %v", got, parts, err)
		}
	}
}

func TestStdinIsAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "in")
	if err := os.WriteFile(path, []byte("a\nb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for offset, want := range map[int64]string{0: "a\nb\n", 2: "b\n", 4: ""} {
		in := must(os.Open(path))
		must(in.Seek(offset, io.SeekStart))
		redirect(t, &os.Stdin, in)
		printed := capture(t, &os.Stdout)
		if err := runPiped(t.Context(), t, local.Config{}, copyLines); err != nil || printed() != want {
			t.Errorf("from byte %d: got %q and %v, want %q", offset, printed(), err, want)
		}
		if err := runPiped(t.Context(), t, local.Config{}, copyLines); err == nil || !strings.Contains(err.Error(), "another job of this process has read") {
			t.Errorf("a second job: %v", err)
		}
	}
}

func TestBadRecordOnStdin(t *testing.T) {
	declare := func(job *engine.Job) { csvio.Write(csvio.Read[pipedRow](job, "-"), "-") }
	got, err := filter(t, "n\n1\nx\n", local.Config{}, declare)
	if got != "" || err == nil || !strings.Contains(err.Error(), ": standard input line 3") {
		t.Errorf("printed %q, error %v", got, err)
	}
	stderr := capture(t, &os.Stderr)
	got, err = filter(t, "n\n1\nx\n", local.Config{MaxFailedRecords: 1}, declare)
	if got != "n\n1\n" || err != nil || !strings.HasSuffix(stderr(), `"file":"standard input","offset":4,"record":"x"}`+"\n") {
		t.Errorf("printed %q, quarantined %q, error %v", got, stderr(), err)
	}
}

func TestWrongFormatOnStdin(t *testing.T) {
	for want, declare := range map[string]func(*engine.Job){
		": standard input is a Parquet file": copyLines,
		": standard input is ":               func(job *engine.Job) { csvio.Write(arrowio.Read[pipedRow](job, "-"), "-") },
	} {
		if _, err := filter(t, "PAR1\x15\x04\x15\x00\x00\x00", local.Config{}, declare); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestFailedJobPrintsNothing(t *testing.T) {
	got, err := filter(t, strings.Join(manyLines(), "")+"last\n", local.Config{}, func(job *engine.Job) {
		textio.Write(engine.Map(textio.Read(job, "-"), strings.NewReplacer("last", "two\nlines").Replace), "-")
	})
	if got != "" || err == nil {
		t.Errorf("encoding fails: printed %d bytes, error %v", len(got), err)
	}
	dir := filepath.Join(t.TempDir(), "out")
	got, err = filter(t, "a\n", local.Config{}, func(job *engine.Job) {
		lines := textio.Read(job, "-")
		textio.Write(lines, "-")
		textio.Write(engine.Filter(lines, func(string) bool { return os.MkdirAll(filepath.Join(dir, "taken"), 0o700) == nil }), dir)
	})
	if got != "" || err == nil {
		t.Errorf("another output fails: printed %q, error %v", got, err)
	}
}

func TestMistakesLeaveStdinUnread(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(option sink.Option) func(*engine.Job) {
		return func(job *engine.Job) { csvio.WriteWith(textio.ReadLines(job, "-"), "-", option) }
	}
	for want, declare := range map[string]func(*engine.Job){
		"leave out sink.By":             write(sink.By("file")),
		"leave out sink.Append":         write(sink.Append()),
		"leave out sink.FileSize":       write(sink.FileSize(1 << 20)),
		"both write to standard output": func(job *engine.Job) { copyLines(job); copyLines(job) },
		"input none does not exist":     func(job *engine.Job) { textio.Write(textio.Read(job, "-", "none"), "-") },
		"already exists":                func(job *engine.Job) { textio.Write(textio.Read(job, "-"), filepath.Dir(t.TempDir())) },
		"for standard output, write -":  func(job *engine.Job) { textio.Write(textio.Read(job, "-"), "/dev/stdout") },
	} {
		_, err := filter(t, "a\n", local.Config{}, declare)
		if rest := string(must(io.ReadAll(os.Stdin))); err == nil || !strings.Contains(err.Error(), want) || rest != "a\n" {
			t.Errorf("error %v, want %q; %q is unread", err, want, rest)
		}
	}
}

func TestCancelWhileAPipeBlocks(t *testing.T) {
	t.Run("stdin", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		r, w := newPipe(t)
		redirect(t, &os.Stdin, r)
		go func() {
			w.Write(make([]byte, 2<<20)) // returns once the job is reading
			cancel()
		}()
		if err := runPiped(ctx, t, local.Config{}, copyLines); fault.ClassOf(err) != fault.Cancelled {
			t.Errorf("error %v", err)
		}
	})
	t.Run("stdout", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		pipeIn(t, strings.Join(manyLines(), ""))
		r, w := newPipe(t)
		redirect(t, &os.Stdout, w)
		go func() {
			r.Read(make([]byte, 1))
			cancel()
		}()
		if err := runPiped(ctx, t, local.Config{}, copyLines); !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "standard output is incomplete") {
			t.Errorf("error %v", err)
		}
	})
}

func TestClosedPipe(t *testing.T) {
	r, w := newPipe(t)
	r.Close()
	redirect(t, &os.Stdout, w)

	endless, _ := newPipe(t)
	redirect(t, &os.Stdin, endless)
	if err := runPiped(t.Context(), t, local.Config{}, copyLines); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("the only output: error %v", err)
	}

	pipeIn(t, "a\n")
	dir := filepath.Join(t.TempDir(), "out")
	err := runPiped(t.Context(), t, local.Config{}, func(job *engine.Job) {
		lines := textio.Read(job, "-")
		textio.Write(lines, "-")
		textio.Write(lines, dir)
	})
	if got := files(t, dir)["part-00000.txt"]; !errors.Is(err, syscall.EPIPE) || got != "a\n" {
		t.Errorf("beside a directory: it has %q, error %v", got, err)
	}
}
