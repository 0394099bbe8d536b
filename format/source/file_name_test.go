package source_test

import (
	"io"
	"os"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/plan"
	"fletch/local"
)

type entry struct{ File, Text string }

// batches is a reader of a user's format. The Text of a record is its file.
type batches struct {
	engine.Reader
	left [][]entry
	last []entry
	to   *batch.Builder[entry]
}

func (b *batches) Next() (arrow.Record, error) {
	if len(b.left) == 0 {
		return nil, io.EOF
	}
	b.last, b.left = b.left[0], b.left[1:]
	err := b.to.Append(b.last)
	return b.to.Record(), err
}

func (b *batches) Place(row int) (string, int64) { return b.last[row].Text, 0 }
func (b *batches) Close() error                  { return nil }

func TestFileNameInOwnFormat(t *testing.T) {
	codec, err := batch.CodecOf[entry]()
	if err != nil {
		t.Fatal(err)
	}
	read := func(hasPlace bool, all ...[]entry) ([]entry, error) {
		return local.Collect(t.Context(), engine.From(engine.NewJob("own"), source.Apply(engine.Source[entry]{
			Op: "own.Read", Input: plan.Input{Patterns: []string{os.Args[0]}, Cut: plan.CutNever},
			Open: func(t *engine.Task, _ plan.Split) (engine.Reader, error) {
				r := &batches{left: all, to: codec.NewBuilder(t.Allocator())}
				if !hasPlace {
					return struct{ engine.Reader }{r}, nil
				}
				return r, nil
			},
		}, source.FileName("File"))))
	}
	a, b := entry{Text: "/a"}, entry{Text: "/b"}
	if got, err := read(true, []entry{a}, nil, []entry{b, b}); err != nil || !slices.Equal(got, []entry{{"/a", "/a"}, {"/b", "/b"}, {"/b", "/b"}}) {
		t.Errorf("got %v, %v", got, err)
	}
	_, err = read(true, []entry{a, b})
	faulttest.Want(t, err, fault.Permanent, "records of both /a and /b")
	_, err = read(false)
	faulttest.Want(t, err, fault.Permanent, "needs a reader with the method Place")
}

// A resumed job must not use a checkpoint that has the names in another field, or none.
func TestFileNameChangesOptions(t *testing.T) {
	in := engine.Source[entry]{Options: "as before", Open: func(*engine.Task, plan.Split) (engine.Reader, error) { return nil, io.EOF }}
	none, file, text := source.Apply(in, source.Also("a")).Options, source.Apply(in, source.FileName("File")).Options, source.Apply(in, source.FileName("Text")).Options
	if none != in.Options || file == none || file == text {
		t.Errorf("the options are %q, %q and %q", none, file, text)
	}
}
