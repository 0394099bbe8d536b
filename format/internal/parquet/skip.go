package parquet

import (
	"sort"
	"sync"

	"fletch/format/internal/flat"
)

// Skip leaves out the next n values of a page, which have a width as in flat.Values.
func Skip(d Decoder, n, width int) error {
	switch d := d.(type) {
	case *Entries:
		ahead := min(n, len(d.ahead))
		d.ahead = d.ahead[ahead:]
		return d.hybrid.skip(n - ahead)
	case *plainFixed:
		if n*width > len(d.data) {
			return errPage
		}
		d.data = d.data[n*width:]
		return nil
	case *Views:
		return d.skip(n)
	}
	return discard(d.Decode, n, width)
}

// discard decodes n values, so few at a time that their memory need not be counted.
func discard(decode func(dst *flat.Values, n, most int) (int, error), n, width int) error {
	const mostValues, mostBytes = 1 << 10, 64 << 10
	for some := flat.NewValues(width); n > 0; some.Reset() {
		done, err := decode(some, min(n, mostValues, mostBytes/max(width, 1)+1), mostBytes)
		if err != nil {
			return err
		}
		n -= done
	}
	return nil
}

// skip leaves out n integers.
func (h *hybrid) skip(n int) error {
	for n > h.left {
		n -= h.left
		if err := h.next(); err != nil {
			return err
		}
	}
	h.left, h.bit = h.left-n, h.bit+n*h.width
	return nil
}

// Bookmarks say where some strings of a PLAIN page begin. Only the lengths of all earlier strings lead to one, so the
// readers that share a page also share what they have found. The zero value has none.
type Bookmarks struct {
	mu    sync.Mutex
	marks []bookmark
}

// bookmark is the number of strings and of bytes up to the end of a page.
type bookmark struct{ strings, bytes int }

// minMarkedStrings is the least distance between bookmarks.
const minMarkedStrings = 1 << 10

func (b *Bookmarks) add(m bookmark) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.marks) == 0 || m.strings <= b.marks[len(b.marks)-1].strings-minMarkedStrings {
		b.marks = append(b.marks, m)
	}
}

// toward returns the last known place, from a given one on, at which so many strings are still left.
func (b *Bookmarks) toward(from bookmark, strings int) bookmark {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := sort.Search(len(b.marks), func(i int) bool { return b.marks[i].strings < strings })
	if i > 0 && b.marks[i-1].strings < from.strings {
		return b.marks[i-1]
	}
	return from
}

// skip leaves out n strings.
func (d *Views) skip(n int) error {
	left := d.left - n
	if d.marks != nil {
		to := d.marks.toward(bookmark{d.left, d.page.left()}, left)
		d.page.Discard(d.page.left() - to.bytes)
		d.left = to.strings
	}
	return discard(d.Next, d.left-left, 0)
}
