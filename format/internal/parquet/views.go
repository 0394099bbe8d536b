package parquet

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
)

// Views is a Decoder of PLAIN strings that can also leave them where they are.
type Views struct {
	page   *Window
	left   int        // strings that are to come
	shared bool       // the page's bytes are those of the caller
	marks  *Bookmarks // may be nil
}

// NewViews returns the decoder of the count strings that a window has left.
func NewViews(page *Window, count int) *Views { return &Views{page: page, left: count} }

// NewViewsOf is NewViews for a page that is decompressed already. Marks may be nil.
func NewViewsOf(data []byte, count int, marks *Bookmarks) *Views {
	return &Views{page: &Window{size: len(data), done: len(data), buf: data}, left: count, shared: true, marks: marks}
}

// Next finds the next n strings, or fewer if there are then more than most bytes. It stores them in dst as the values 1, 3, 5 and so on; the
// values between them are their lengths. The bytes are valid until the next call, unless Keep is called first.
func (d *Views) Next(dst *flat.Values, n, most int) (done int, err error) {
	if n > d.left || n > d.page.left()/4 {
		return 0, errPage
	}
	offsets, at := slices.Grow(dst.Offsets[:1], 2*n)[:2*n+1], 0
	for need := 4; done < n && at <= most; {
		expected := min((n-done)*(d.page.left()-at)/(d.left-done), most-at)
		if dst.Bytes, err = d.page.Peek(at + max(need, expected+1<<10)); err != nil {
			return 0, err
		}
		found := findStrings(offsets[2*done+1:], dst.Bytes, at, most)
		done += found
		if at, need = int(offsets[2*done]), 4; len(dst.Bytes)-at >= 4 {
			need += int(binary.LittleEndian.Uint32(dst.Bytes[at:]))
		}
		if done < n && at+need > d.page.left() {
			return 0, errPage
		}
	}
	dst.Offsets, dst.Bytes, d.left = offsets[:2*done+1], dst.Bytes[:at], d.left-done
	if d.page.Discard(at); d.marks != nil {
		d.marks.add(bookmark{d.left, d.page.left()})
	}
	return done, nil
}

// findStrings stores the beginning and the end of each string that lies within data, and begins from one offset up to another.
func findStrings(bounds []int32, data []byte, at, last int) (n int) {
	first, last := unsafe.Pointer(unsafe.SliceData(data)), min(last, len(data)-4)
	for ; n+1 < len(bounds) && at <= last; n += 2 {
		end := at + 4 + int(binary.LittleEndian.Uint32((*[4]byte)(unsafe.Add(first, at))[:]))
		if end > len(data) {
			break
		}
		bounds[n], bounds[n+1], at = int32(at+4), int32(end), end
	}
	return n / 2
}

// Keep makes the result of the last Next valid for good. Its Bytes are then all the memory that its strings keep alive.
func (d *Views) Keep(v *flat.Values) {
	w := d.page
	if d.shared || len(v.Bytes) < cap(w.buf)/2 {
		v.Bytes = append(bufpool.Unzeroed(len(v.Bytes) + spareBytes)[:0], v.Bytes...)
		return
	}
	before := int32(w.at - len(v.Bytes))
	for i := 1; i < len(v.Offsets); i++ {
		v.Offsets[i] += before
	}
	v.Bytes, w.kept = w.buf[:max(cap(w.buf)-spareBytes, w.at)], true
}

// Decode implements Decoder.
func (d *Views) Decode(dst *flat.Values, n, most int) (int, error) {
	views := flat.NewValues(0)
	n, err := d.Next(views, n, most-len(dst.Bytes))
	if err != nil {
		return 0, err
	}
	return (&plainStrings{data: views.Bytes, left: n}).Decode(dst, n, math.MaxInt32)
}
