package local_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/klauspost/compress/zstd"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/delta"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	input "fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/local"
	"fletch/report"
	"fletch/test/seed"
)

type wordRow struct {
	Word string `fletch:"word"`
}

func wordsIn(rows engine.Dataset[wordRow]) engine.Dataset[string] {
	return engine.Map(rows, func(r wordRow) string { return r.Word })
}

type wordReader func(job *engine.Job, pattern string, option input.Option) engine.Dataset[string]

func textWords(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
	return textio.ReadWith(job, pattern, o)
}

func csvWords(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
	return wordsIn(csvio.Read[wordRow](job, pattern, o))
}

func jsonWords(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
	return wordsIn(jsonio.ReadWith[wordRow](job, pattern, o))
}

type textForm struct {
	head, record, tail string
	read               wordReader
}

var textForms = map[string]textForm{
	"text":     {"", "%s\n", "", textWords},
	"csv":      {"n,word\n", "1,%s\r\n", "", csvWords},
	"quoted":   {"word,n\n", "%q,1\n", "", csvWords},
	"jsonl":    {"", "{\"word\":%q}\n", "", jsonWords},
	"array":    {"[\n", "{\"word\":%q},", "]", jsonWords},
	"indented": {"", "{\n  \"word\": %q\n}\n", "", jsonWords},
}

func (f textForm) of(words ...string) string {
	text := []byte(f.head)
	for _, w := range words {
		text = fmt.Appendf(text, f.record, w)
	}
	return string(text) + f.tail
}

func numberedWords(prefix string, n int) (words []string) {
	for i := range n {
		words = append(words, fmt.Sprintf("%s%06d", prefix, i))
	}
	return words
}

// gzipStored returns a gzip member whose text begins at byte gzipStoredHead.
func gzipStored(text string) string {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
	w.Write([]byte(text))
	w.Close()
	return b.String()
}

const gzipStoredHead = 15

// copied is the outcome of a job that copies words.
type copied struct {
	report.Job
	words []string
	lines string // of the quarantine
	err   error
}

func copyWords(t *testing.T, read wordReader, pattern string, o input.Option, config local.Config) (c copied) {
	t.Helper()
	job, out := engine.NewJob("copy"), filepath.Join(t.TempDir(), "out")
	textio.Write(read(job, pattern, o), out)
	if c.Job, c.err = local.Run(t.Context(), job, config); c.err == nil {
		c.words, c.lines = readLines(t, out), files(t, out)["_quarantine.jsonl"]
	}
	return c
}

func (c copied) want(t *testing.T, words []string, failed int) {
	t.Helper()
	if c.err != nil || !slices.Equal(c.words, words) || c.FailedRecords != int64(failed) || strings.Count(c.lines, "\n") != failed {
		t.Errorf("%d words and %d failures, want %d and %d: %v\n%.1000s", len(c.words), c.FailedRecords, len(words), failed, c.err, c.lines)
	}
}

func (c copied) wantError(t *testing.T, part string) {
	t.Helper()
	if c.err == nil || !strings.Contains(c.err.Error(), part) {
		t.Errorf("error %v, want one with %q", c.err, part)
	}
}

// TestTruncatedFiles cuts a file at every byte. The copies share a task with sound files.
func TestTruncatedFiles(t *testing.T) {
	for name, form := range textForms {
		t.Run(name, func(t *testing.T) {
			dir, words, kept := t.TempDir(), []string{"a-long-first-word", "two", "three"}, []string{"first"}
			write(t, dir+"/a.gz", gzipStored(form.of("first")))
			write(t, dir+"/z", form.of("last"))
			whole := gzipStored(form.of(words...))
			for n := range len(whole) {
				write(t, fmt.Sprintf("%s/cut%03d.gz", dir, n), whole[:n])
				for i, w := range words {
					if gzipStoredHead+len(form.of(words[:i+1]...))-len(form.tail) <= n {
						kept = append(kept, w)
					}
				}
			}
			n := len(whole)
			config := local.Config{MaxFailedRecords: n}
			c := copyWords(t, form.read, dir, nil, config)
			if c.want(t, []string{"first", "last"}, n); c.Lost != (report.Lost{Files: int64(n), FileBytes: int64(n * (n - 1) / 2)}) {
				t.Errorf("lost %+v of %d files", c.Lost, n)
			}
			copyWords(t, form.read, dir, input.KeepBeforeDamage(), config).want(t, append(kept, "last"), n)
			copyWords(t, form.read, dir, nil, local.Config{}).wantError(t, "--max-failed-records quarantines such files")
		})
	}
}

// TestCorruptFile has more bad records than the limit allows before the checksum shows why. Only the first member may be kept.
func TestCorruptFile(t *testing.T) {
	for name, form := range textForms {
		t.Run(name, func(t *testing.T) {
			dir, words := t.TempDir(), numberedWords("w", 40_000)
			text, sound := form.of(words...), len(form.of(words[:10]...))-len(form.tail)
			write(t, dir+"/a.gz", gzipStored(text[:sound])+strings.ReplaceAll(gzipStored(text[sound:]), "w0001", `",x,"`))
			write(t, dir+"/b", form.of("x"))
			config := local.Config{MaxFailedRecords: 1}
			copyWords(t, form.read, dir, nil, config).want(t, []string{"x"}, 1)
			copyWords(t, form.read, dir, input.KeepBeforeDamage(), config).want(t, append(words[:10], "x"), 1)
			write(t, dir+"/a.gz", strings.Replace(gzipStored(text), "w", "v", 1)) // the reader of CSV ends at this header
			copyWords(t, form.read, dir, nil, config).want(t, []string{"x"}, 1)
		})
	}
}

// TestChangedBytesOfZstd leaves the frame's header alone: a large window is no damage.
func TestChangedBytesOfZstd(t *testing.T) {
	dir, words := t.TempDir(), numberedWords("w", 100)
	w, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	whole := w.EncodeAll([]byte(textForms["text"].of(words...)), nil)
	for at := 8; at < len(whole); at++ {
		changed := bytes.Clone(whole)
		changed[at] ^= 0x55
		write(t, fmt.Sprintf("%s/changed%d.zst", dir, at), string(changed))
		write(t, fmt.Sprintf("%s/cut%d.zst", dir, at), string(whole[:at]))
	}
	copyWords(t, textWords, dir, nil, local.Config{MaxFailedShare: 1}).want(t, nil, 2*(len(whole)-8))
}

// TestDamageInEveryPass reads the files for a total, for the sample of a sort, and for the output.
func TestDamageInEveryPass(t *testing.T) {
	dir := t.TempDir()
	write(t, dir+"/a.gz", gzipStored("d\nc\ncut\n")[:gzipStoredHead+6])
	write(t, dir+"/b", "b\n!\n"+strings.Repeat("long", 100)+"\na\n")
	read := func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
		words, self := textWords(job, pattern, o), func(w string) string { return w }
		return engine.SortBy(engine.Broadcast(words, engine.TopN(words, 9, engine.Asc(self)), func(w string, all []string) iter.Seq[string] {
			return slices.Values([]string{fmt.Sprint(w, unless(w == "!", int64(len(all))))})
		}), engine.Asc(self))
	}
	for _, limit := range []int{3, 20_000} {
		config := local.Config{MaxFailedRecords: limit, MaxLineBytes: 100, Partitions: 2}
		copyWords(t, read, dir, nil, config).want(t, []string{"a2", "b2"}, 3)
		copyWords(t, read, dir, input.KeepBeforeDamage(), config).want(t, []string{"a4", "b4", "c4", "d4"}, 3)
	}
}

func TestDamagedColumnarFiles(t *testing.T) {
	for name, format := range map[string]struct {
		write func(engine.Dataset[wordRow], string)
		read  wordReader
	}{
		"parquet": {parquetio.Write[wordRow], func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
			return wordsIn(parquetio.Read[wordRow](job, pattern, o))
		}},
		"arrow": {arrowio.Write[wordRow], func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
			return wordsIn(arrowio.ReadWith[wordRow](job, pattern, o))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			job, out, dir, words := engine.NewJob("write"), t.TempDir()+"/out", t.TempDir(), numberedWords("w", 1000)
			format.write(engine.Map(engine.FromSlice(job, words), func(w string) wordRow { return wordRow{w} }), out)
			if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
				t.Fatal(err)
			}
			whole := files(t, out)["part-00000."+name]
			write(t, dir+"/cut", whole[:len(whole)-1])
			write(t, dir+"/empty", "")
			write(t, dir+"/sound", whole)
			c := copyWords(t, format.read, dir, nil, local.Config{MaxFailedRecords: 2, SplitBytes: 1 << 10})
			if c.want(t, words, 2); c.Lost != (report.Lost{Files: 2, FileBytes: int64(len(whole) - 1)}) {
				t.Errorf("lost %+v of %d bytes that many tasks share", c.Lost, len(whole)-1)
			}
			write(t, dir+"/hole", whole[:100]+strings.Repeat("\x00", 200)+whole[300:])
			write(t, dir+"/zeros", strings.Repeat("\x00", len(whole)))
			copyWords(t, format.read, dir, input.KeepBeforeDamage(), local.Config{MaxFailedRecords: 4}).want(t, words, 4)
			write(t, dir+"/text", "word\nof another format\n")
			copyWords(t, format.read, dir, nil, local.Config{MaxFailedRecords: 9}).wantError(t, dir+"/text")
		})
	}
}

func TestFileThatEndsInZeros(t *testing.T) {
	path := t.TempDir() + "/a.gz"
	rest := storagetest.Zip(t, ".gz", []byte(textForms["text"].of(numberedWords("w", 5000)...)))
	clear(rest[len(rest)-1000:])
	write(t, path, gzipStored("sound\n")+string(rest))
	copyWords(t, textWords, path, input.KeepBeforeDamage(), local.Config{MaxFailedRecords: 1}).want(t, []string{"sound"}, 1)
}

// TestDamagedHeaderOfTheLastMember checks that the member is not taken for padding.
func TestDamagedHeaderOfTheLastMember(t *testing.T) {
	dir := t.TempDir()
	for at := range 4 {
		last := []byte(gzipStored("lost\n"))
		last[at] ^= 0x40
		write(t, fmt.Sprintf("%s/%d.gz", dir, at), gzipStored("sound\n")+string(last))
	}
	copyWords(t, textWords, dir, nil, local.Config{MaxFailedRecords: 4}).want(t, nil, 4)
}

// brokenOff is a store with one file, whose connection ends early with the error that a decoder has for truncation.
type brokenOff struct{ *strings.Reader }

func (b brokenOff) List(_ context.Context, name string) ([]provider.Info, error) {
	return []provider.Info{{Name: name, Size: b.Size()}}, nil
}
func (b brokenOff) Open(context.Context, string) (provider.File, error) { return b, nil }
func (brokenOff) Close() error                                          { return nil }

func (b brokenOff) ReadAt(p []byte, at int64) (int, error) {
	if at > 0 {
		return 0, fault.WithClass(fault.User, io.ErrUnexpectedEOF) // a class that is inspected, and not retried
	}
	return b.Reader.ReadAt(p, at)
}

func init() {
	provider.Register("brokenoff", brokenOff{strings.NewReader(gzipStored(strings.Repeat("word\n", 60_000)))})
}

func TestWhatIsNoDamage(t *testing.T) {
	config := local.Config{MaxFailedShare: 1}
	copyWords(t, textWords, "brokenoff://a.gz", nil, config).wantError(t, "unexpected EOF")

	path := t.TempDir() + "/a.zst"
	w, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderDictRaw(7, []byte("a dictionary")))
	write(t, path, string(w.EncodeAll([]byte("word\n"), nil)))
	copyWords(t, textWords, path, nil, config).wantError(t, "needs a dictionary")

	job, table := engine.NewJob("table"), t.TempDir()+"/table"
	delta.Write(engine.FromSlice(job, []wordRow{{"a"}}), table, delta.Create())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	for name, content := range files(t, table) {
		if strings.HasSuffix(name, ".parquet") {
			write(t, table+"/"+name, content[:len(content)-1]+"x")
		}
	}
	copyWords(t, func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		return wordsIn(delta.Read[wordRow](job, pattern))
	}, table, nil, config).wantError(t, "does not end like a Parquet file")
}

func TestCompactionKeepsWhatItCannotRead(t *testing.T) {
	for name, content := range map[string]string{"damaged": gzipStored("a\nb\n")[:gzipStoredHead+3], "long": strings.Repeat("x", 200)} {
		job, lake := engine.NewJob("write"), t.TempDir()+"/lake"
		textio.Write(engine.FromSlice(job, []string{"word"}), lake)
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		parts, _ := filepath.Glob(lake + "/part-*")
		write(t, parts[0], content)
		write(t, lake+"/_SUCCESS", strings.ReplaceAll(files(t, lake)["_SUCCESS"], `"bytes": 5`, fmt.Sprint(`"bytes": `, len(content))))
		job, before := engine.NewJob("compact"), files(t, lake)
		textio.WriteWith(textio.Read(job, lake), lake, sink.Replace(), sink.CopyOf(lake))
		_, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1, MaxLineBytes: 100})
		if !strings.Contains(fmt.Sprint(err), "the copy would lack them") || !maps.Equal(files(t, lake), before) {
			t.Errorf("%s: error %v, and the output has %q", name, err, files(t, lake))
		}
	}
}

// damagedAt is a reader that only reports damage.
type damagedAt struct {
	file   string
	offset int64
}

func (d damagedAt) Next() (arrow.Record, error) {
	return nil, engine.Damaged(d.file, d.offset, fmt.Errorf("damage at %d", d.offset))
}
func (damagedAt) Position(int) string { return "" }
func (damagedAt) Close() error        { return nil }

// TestDamageThatMoves has a disk that returns other bytes after the inspection.
func TestDamageThatMoves(t *testing.T) {
	path, offset := t.TempDir()+"/a", int64(10)
	write(t, path, "some words\n")
	copyWords(t, func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		return engine.From(job, engine.Source[string]{
			Op: "Read", Input: plan.Input{Patterns: []string{pattern}}, KeepBeforeDamage: true,
			Open: func(_ *engine.Task, split plan.Split) (engine.Reader, error) {
				offset--
				return damagedAt{split.Files[0].Path, offset}, nil
			},
		})
	}, path, nil, local.Config{MaxFailedRecords: 1}).wantError(t, "damage at 7")
}

func TestFileThatIsBeingUploaded(t *testing.T) {
	dir, out, whole := t.TempDir(), t.TempDir()+"/out", gzipStored("a\nb\n")
	write(t, dir+"/a.gz", whole[:gzipStoredHead+3])
	finish := sync.OnceFunc(func() { write(t, dir+"/a.gz", whole) })
	config := local.Config{MaxFailedRecords: 1}
	onlyNew := func() (report.Job, error) {
		job := engine.NewJob("new")
		textio.WriteWith(textWords(job, dir, input.OnlyNewFiles()), out, sink.Append())
		return local.Run(t.Context(), job, config)
	}
	if done, err := onlyNew(); err != nil || !strings.Contains(fmt.Sprint(done.Warnings), "count as consumed") {
		t.Errorf("warnings %q, error %v", done.Warnings, err)
	}
	copyWords(t, func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
		return engine.Map(textWords(job, pattern, o), func(w string) string { finish(); return w })
	}, dir, nil, local.Config{MaxFailedRecords: 1}).wantError(t, "run the job again")
	if _, err := onlyNew(); err == nil {
		t.Error("the completed file goes unnoticed")
	}
	os.Rename(dir+"/a.gz", dir+"/b.gz")
	if _, err := onlyNew(); !fault.IsStop(err) || !strings.Contains(err.Error(), "once with --reread") {
		t.Errorf("it begins with a consumed file, but the error is %v", err)
	}
	config.Reread = true
	if _, err := onlyNew(); err != nil || !slices.Equal(readLines(t, out), []string{"a", "b"}) {
		t.Errorf("%q, error %v", readLines(t, out), err)
	}
}

// TestLongRecords has some that fit into one read, and some that span several tasks.
func TestLongRecords(t *testing.T) {
	r := rand.New(rand.NewPCG(seed.Get(t), 0))
	short := numberedWords("w", 3000)
	words, sizes := slices.Clone(short), []int{5001, 9000, 70_000, 300_000, 700_000}
	for _, n := range sizes {
		words = slices.Insert(words, r.IntN(len(words)), strings.Repeat("x", n), strings.Repeat("{", n/2+r.IntN(n)+5000))
	}
	words = append(words, strings.Repeat("z", 600_000))
	long := len(words) - len(short)
	for name, form := range textForms {
		t.Run(name, func(t *testing.T) {
			path, text, lists := t.TempDir()+"/in", strings.TrimSpace(form.of(words...)), map[string]bool{}
			for split, content := range map[int64]string{0: gzipStored(text), 1 << 30: text, 100_000: text} {
				write(t, path, content)
				c := copyWords(t, form.read, path, nil, local.Config{MaxFailedRecords: long, MaxLineBytes: 5000, SplitBytes: split})
				c.want(t, short, long)
				if missing := int64(len(text)-len(form.of(short...))) - c.Lost.LongBytes; missing < 0 || missing > int64(long) {
					t.Errorf("%+v: %d bytes are missing", c.Lost, missing)
				}
				lists[c.lines] = true
			}
			if len(lists) != 1 {
				t.Errorf("the splits change the quarantine: %.500q", slices.Collect(maps.Keys(lists)))
			}
			copyWords(t, form.read, path, nil, local.Config{MaxLineBytes: 5000}).wantError(t, "--max-failed-records")
		})
	}
}

// TestManyFailedRecords has more than fit into the memory for them, from the reader and from a function in a second pass.
func TestManyFailedRecords(t *testing.T) {
	const rows = 32_000
	path, text, want := t.TempDir()+"/in.csv", []byte("key,value\n"), []string(nil)
	for i := range rows / 4 {
		text = fmt.Appendf(text, "!,%d\nw%d,1\nb,x\nc,1,1\n", i/2, i)
		want = append(want, fmt.Sprintf("w%dw0", i))
	}
	write(t, path, string(text))
	c := copyWords(t, func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		in := csvio.Read[kv](job, pattern)
		return engine.Broadcast(in, engine.TopN(in, 1, engine.Asc(func(r kv) string { return r.Key })), func(r kv, first []kv) iter.Seq[string] {
			unless(isBad(r), 0)
			return slices.Values([]string{r.Key + first[0].Key})
		})
	}, path, nil, local.Config{MaxFailedShare: 0.75})
	c.want(t, want, rows*3/4)
	for pass := range slices.Chunk(quarantine(t, c.lines), rows/2) {
		if !slices.IsSortedFunc(pass, func(a, b quarantined) int { return int(*a.Offset - *b.Offset) }) {
			t.Error("the lines are not in the order of the input")
		}
	}
}

func TestShareOfFailedRecords(t *testing.T) {
	dir, words := t.TempDir(), numberedWords("w", 993)
	share := func(read wordReader, percent string) copied {
		config, err := local.FromEnv(func(name string) string { return map[string]string{"FLETCH_MAX_FAILED_RECORDS": percent}[name] })
		if err != nil {
			return copied{err: err}
		}
		config.SplitBytes = 8 << 10
		return copyWords(t, read, dir, nil, config)
	}
	write(t, dir+"/a", strings.Repeat("bad\n", 7)+textForms["jsonl"].of(words...))
	share(jsonWords, "0.7%").want(t, words, 7)
	share(jsonWords, "0.69%").wantError(t, "0.7% of its input (7 of 1000 records)")
	for _, wrong := range []string{"101%", "-1%", "NaN%", "%", "0.1"} {
		share(jsonWords, wrong).wantError(t, "a share such as")
	}
	share(func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
		counts := engine.Count(engine.Map(jsonWords(job, pattern, o), func(w string) string { return w[6:] }))
		return engine.Map(counts, func(r kv) string { return fmt.Sprint(unless(r.Key == "0", r.Value)) })
	}, "5%").wantError(t, "(1 of 10 records)")

	write(t, dir+"/b.gz", "")
	share(jsonWords, "50%").wantError(t, "1 of 2 files")
	share(jsonWords, "51%").want(t, words, 8)
	write(t, dir+"/b.gz", gzipStored(strings.Repeat("\n", 200_000))[:190_000])
	share(jsonWords, "90%").wantError(t, "190000 of ")
	share(func(job *engine.Job, pattern string, _ input.Option) engine.Dataset[string] {
		return engine.Map(fileio.Read(job, pattern, fileio.Decompress()), func(f fileio.File) string { return f.Path })
	}, "90%").wantError(t, "190000 of ")
}

// TestResumedShare counts the records of the pieces that are reused, and restores what was lost.
func TestResumedShare(t *testing.T) {
	dir, out := t.TempDir(), t.TempDir()+"/out"
	write(t, dir+"/a", textForms["text"].of(numberedWords("w", 998)...)+strings.Repeat("x", 200)+"\nlast\n")
	for i, share := range []float64{0.0009, 0.001, 0.001} {
		job := engine.NewJob("resumed")
		textio.Write(engine.Checkpoint(engine.Filter(textWords(job, dir, nil), func(w string) bool { return w == "last" }), "few", "1"), out)
		done, err := local.Run(t.Context(), job, local.Config{
			MaxFailedShare: share, MaxLineBytes: 100, SplitBytes: 2 << 10, Resume: i > 0, KeepCheckpoints: true, Overwrite: true,
		})
		if reused := done.Counters["reused pieces of checkpoint few"]; (err != nil) != (i == 0) || done.Lost.LongBytes != 200 || (reused > 0) != (i == 1) {
			t.Errorf("run %d has reused %d pieces and lost %+v: %v", i, reused, done.Lost, err)
		}
	}
}
