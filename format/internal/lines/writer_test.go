package lines

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

// writes records the size of each write.
type writes struct {
	bytes.Buffer
	writes int
}

func (p *writes) Write(b []byte) (int, error) {
	p.writes++
	return p.Buffer.Write(b)
}

func TestBatches(t *testing.T) {
	var out writes
	w := NewWriter(&out, []byte("head\n"))
	want := []byte("head\n")
	for range 3 {
		err := w.Batch(10_000, func(dst []byte, row int) ([]byte, error) {
			return append(strconv.AppendInt(dst, int64(row), 10), '\n'), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for row := range 10_000 {
			want = append(want, strconv.Itoa(row)+"\n"...)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if out.String() != string(want) {
		t.Errorf("%d bytes, want %d", out.Len(), len(want))
	}
	if most := len(want)/(64<<10) + 1; out.writes > most {
		t.Errorf("written in %d chunks, want at most %d", out.writes, most)
	}
}

func TestErrorsNameTheRecord(t *testing.T) {
	w := NewWriter(&bytes.Buffer{}, nil)
	record := func(dst []byte, row int) ([]byte, error) {
		if row == 2 {
			return dst, errors.New("no")
		}
		return dst, nil
	}
	if err := w.Batch(2, record); err != nil {
		t.Fatal(err)
	}
	faulttest.Want(t, w.Batch(3, record), fault.User, "record 5 of this part: no")
}

// full is a writer with limited room, in bytes.
type full struct{ room int }

var errFull = errors.New("full")

func (f *full) Write(p []byte) (int, error) {
	if len(p) > f.room {
		return 0, errFull
	}
	f.room -= len(p)
	return len(p), nil
}

// TestFailingOutput fails the first write, which Batch makes, and the last one, which Close makes.
func TestFailingOutput(t *testing.T) {
	const chunk = 64 << 10
	texts := []string{strings.Repeat("x", chunk), "y"}
	for _, room := range []int{0, chunk} {
		w := NewWriter(&full{room}, nil)
		err := w.Batch(len(texts), func(dst []byte, row int) ([]byte, error) { return append(dst, texts[row]...), nil })
		if failed := room == 0; errors.Is(err, errFull) != failed {
			t.Errorf("room for %d bytes: Batch returns %v", room, err)
		}
		if err := w.Close(); err == nil && room == chunk {
			t.Error("Close says nothing of the chunk that was not taken")
		}
	}
}
