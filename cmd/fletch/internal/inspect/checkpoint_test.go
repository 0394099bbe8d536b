package inspect

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

type visit struct {
	ID    int64
	Name  engine.Optional[string]
	At    time.Time
	Day   engine.Date
	Took  time.Duration
	Price engine.Decimal[engine.Places2]
	Tags  []string
	Sizes map[string]uint8
	Pair  [2]float32
	Next  *struct{ OK bool }
	Raw   []byte
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// keepCheckpoints runs a job with the checkpoints numbers and visits, over three files. It returns the directory, and the pieces of numbers.
func keepCheckpoints(t *testing.T) (dir string, pieces []string) {
	t.Chdir(t.TempDir())
	job := engine.NewJob("visits")
	var files []engine.Dataset[string]
	for i := range 3 {
		write(t, fmt.Sprint("in", i), fmt.Sprintln(2*i)+fmt.Sprintln(2*i+1))
		files = append(files, textio.Read(job, fmt.Sprint("in", i)))
	}
	numbers := engine.Map(engine.Union(files[0], files[1], files[2]), func(line string) int { return must(strconv.Atoi(line)) })
	visits := engine.Map(engine.Checkpoint(numbers, "numbers", "1"), func(n int) visit {
		if n > 0 {
			return visit{ID: int64(n)}
		}
		return visit{
			Name: engine.Some("ann"), At: time.Unix(1, 5), Took: 7, Tags: []string{"a"}, Sizes: map[string]uint8{"s": 1}, Pair: [2]float32{1, 2.5},
			Next: &struct{ OK bool }{true}, Raw: []byte("hi"),
		}
	})
	textio.Write(engine.Map(engine.Checkpoint(visits, "visits", "1"), func(visit) string { return "" }), "out")
	must(local.Run(t.Context(), job, local.Config{KeepCheckpoints: true}))
	write(t, ".out.checkpoints/runs.1", "{}")
	if pieces = must(filepath.Glob(".out.checkpoints/fletch-piece.numbers-*")); len(pieces) != 3 {
		t.Fatalf("the pieces are %v", pieces)
	}
	return ".out.checkpoints", pieces
}

// shown returns the first records as JSON, the notes and the error.
func shown(t *testing.T, pattern, name string, n int) string {
	in, err := Open(t.Context(), pattern, Config{Checkpoint: name})
	if err != nil {
		return "error: " + err.Error()
	}
	records, _, err := in.Head(t.Context(), n)
	var words []string
	for _, r := range records {
		words = append(words, r.JSON())
	}
	if words = append(words, in.Guesses...); err != nil {
		words = append(words, "error: "+err.Error())
	}
	return strings.Join(words, " ")
}

func wantShown(t *testing.T, got, begin string, parts ...string) {
	t.Helper()
	if !strings.HasPrefix(got, begin) || len(parts) == 0 && got != begin || !every(parts, func(p string) bool { return strings.Contains(got, p) }) {
		t.Errorf("got %s\nwant %s with %q", got, begin, parts)
	}
}

func TestCheckpoint(t *testing.T) {
	dir, pieces := keepCheckpoints(t)
	wantShown(t, shown(t, dir, "numbers", 10), "0 1 2 3 4 5")
	wantShown(t, shown(t, dir+"/", "numbers", 3), "0 1 2")
	wantShown(t, shown(t, pieces[1], "", 10), "2 3")
	wantShown(t, shown(t, dir, "visits", 2), `{"ID":0,"Name":"ann","At":"1970-01-01T00:00:01.000000005Z","Day":"1970-01-01","Took":7,"Price":0.00,"Tags":["a"],`+
		`"Sizes":{"s":1},"Pair":[1,2.5],"Next":{"OK":true},"Raw":"aGk="} {"ID":1,"Name":null,`, `"Tags":null,"Sizes":null,"Pair":[0,0],"Next":null`)
	for _, name := range []string{"", "other"} {
		wantShown(t, shown(t, dir, name, 1), "error", "numbers, visits", "--checkpoint numbers")
	}
	wantShown(t, shown(t, dir+"/fletch-piece.*", "", 1), "error", "name such a directory, or one piece")
	wantShown(t, shown(t, "in0", "numbers", 1), "error", "has no checkpoints")

	summary := must(open(t, dir, Config{Checkpoint: "visits"}).Source()).Summary("")
	wantShown(t, strings.Join(strings.Fields(summary), " "), "checkpoint, 1 file, ", "6 rows", "Name Optional[string] At time.Time", "Sizes map[string]uint8")

	write(t, ".other.checkpoints/runs.1", "{}")
	wantShown(t, shown(t, ".other.checkpoints", "", 1), "error", "has no checkpoints")
}

// rewrite writes a piece under a name, after a change of its index.
func rewrite(t *testing.T, from, to string, change func(index string) string) {
	content := must(os.ReadFile(from))
	start, end := bytes.Index(content, []byte(`{"name":"fletch-piece.`)), bytes.LastIndex(content, []byte("\nfletch-checkpoint"))
	index := change(strings.Replace(string(content[start:end]), filepath.Base(from), filepath.Base(to), 1))
	write(t, to, fmt.Sprintf("%s%s\nfletch-checkpoint 0001 %08x %08x\n", content[:start], index, len(index), crc32.Checksum([]byte(index), crc32.MakeTable(crc32.Castagnoli))))
}

func TestIncompleteCheckpoint(t *testing.T) {
	dir, pieces := keepCheckpoints(t)
	os.Remove(must(filepath.Glob(dir + "/fletch-seal.numbers-*"))[0])
	withLayout := func(piece string, change func(string) string) string {
		parts := strings.Split(filepath.Base(piece), ".")
		return dir + "/" + strings.Join(slices.Replace(parts, 2, 3, change(parts[2])), ".")
	}
	rewrite(t, pieces[0], pieces[0]+"2", strings.Clone)                                             // another attempt
	rewrite(t, pieces[1], withLayout(pieces[1], func(string) string { return "0" }), strings.Clone) // other stages
	write(t, pieces[2][:len(pieces[2])-1], "unfinished", pieces[1], "unfinished")
	wantShown(t, shown(t, dir, "numbers", 10), "0 1 4 5 The checkpoint numbers is incomplete", "2 finished pieces", "damaged: 1 piece.")

	rewrite(t, pieces[0], withLayout(pieces[0], func(layout string) string { return layout + "-3" }), strings.Clone) // a run of all partitions
	wantShown(t, shown(t, dir, "numbers", 10), "0 1 The checkpoint numbers is incomplete. These are only the records of its 1 finished piece.")
}

func TestDamagedCheckpoint(t *testing.T) {
	dir, pieces := keepCheckpoints(t)
	os.Remove(pieces[2])
	wantShown(t, shown(t, dir, "numbers", 10), "0 1 2 3 error", "missing or damaged", filepath.Base(pieces[2]))
	content := must(os.ReadFile(pieces[1]))
	content[40] ^= 1
	write(t, pieces[1], string(content))
	wantShown(t, shown(t, dir, "numbers", 10), "0 1 error", "missing or damaged", filepath.Base(pieces[1]))
	write(t, must(filepath.Glob(dir + "/fletch-seal.numbers-*"))[0], "damaged")
	wantShown(t, shown(t, dir, "numbers", 10), "error", "fletch-seal", "name its file")

	rewrite(t, pieces[0], pieces[0], func(index string) string { return strings.Replace(index, "int64", "int128", 1) })
	wantShown(t, shown(t, pieces[0], "", 10), "error", `unknown type "int128"`)
	rewrite(t, pieces[0], pieces[0], func(index string) string { return strings.Split(index, `,"columns"`)[0] + "}" })
	wantShown(t, shown(t, pieces[0], "", 10), "error", "Fletch 1.8 has written it")
}

func TestCheckpointInStore(t *testing.T) {
	bucket := new(objecttest.Memory)
	scheme := fmt.Sprintf("b%p", bucket)
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return bucket, nil }, "endpoint")
	job, dir := engine.NewJob("numbers"), scheme+"://bucket/.out.checkpoints?endpoint=none"
	textio.Write(engine.Checkpoint(engine.FromSlice(job, []string{"a", "b"}), "words", "1"), t.TempDir()+"/out")
	must(local.Run(t.Context(), job, local.Config{Checkpoints: dir, KeepCheckpoints: true}))
	wantShown(t, shown(t, dir, "", 10), `"a" "b"`)
	wantShown(t, shown(t, strings.Replace(dir, "?", "/fletch-piece.*.00000.*?", 1), "", 1), `"a"`)
}
