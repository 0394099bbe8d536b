package exec

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/slab"
)

// list is a slice in a record, whose elements can't change but for an assignment.
type list struct {
	offset  uintptr
	element *layout.Layout
	texts   []uintptr // the offsets of an element's strings
}

// listsOf returns the slices of a type. It returns none if copying these would not make a record independent of the
// original, as with maps, pointers and slices of slices.
func listsOf(t reflect.Type) (lists []list) {
	isOpened := func(f reflect.StructField) bool { return !isFlat(f.Type) }
	for _, f := range layout.Leaves(t, isOpened) {
		switch {
		case isFlat(f.Type):
		case f.Type.Kind() == reflect.Slice && isFlat(f.Type.Elem()):
			texts, _ := batch.Texts(f.Type.Elem())
			lists = append(lists, list{f.Offset, layout.Of(f.Type.Elem()), texts})
		default:
			return nil
		}
	}
	return lists
}

// isFlat reports whether the values of a type point to nothing but strings.
func isFlat(t reflect.Type) bool {
	_, only := batch.Texts(t)
	return only
}

// listCopier copies the slices of records to memory that they share. For short ones, that takes less time than passing
// each record on by itself.
type listCopier struct {
	lists []list
	slabs []*slab.Slab // by list
}

// maxCopiedBytes is the size up to which the slices of a record are short.
const maxCopiedBytes = 512

func newListCopier(lists []list) *listCopier {
	c := &listCopier{lists: lists}
	for _, l := range lists {
		c.slabs = append(c.slabs, slab.New(l.element, true))
	}
	return c
}

// copy replaces the slices of a record by copies without spare capacity, if they are short. It reports whether they are.
func (c *listCopier) copy(rec unsafe.Pointer) bool {
	bytes := uintptr(0)
	for _, l := range c.lists {
		bytes += uintptr((*layout.Slice)(unsafe.Add(rec, l.offset)).Len) * l.element.Size
	}
	if bytes > maxCopiedBytes {
		return false
	}
	for i, l := range c.lists {
		if s := (*layout.Slice)(unsafe.Add(rec, l.offset)); s.First != nil {
			copied := c.slabs[i].Take(s.Len)
			l.element.CopyAll(copied, s.First, s.Len)
			s.First, s.Cap = copied, s.Len
		}
	}
	return true
}

// textBytes returns the length of the strings in the slices of a record. A short slice may have large ones.
func (c *listCopier) textBytes(rec unsafe.Pointer) (bytes int) {
	for _, l := range c.lists {
		if len(l.texts) == 0 {
			continue
		}
		s := (*layout.Slice)(unsafe.Add(rec, l.offset))
		elements := layout.Values{First: s.First, Stride: l.element.Size}
		for i := range s.Len {
			bytes += textBytes(elements.At(i), l.texts)
		}
	}
	return bytes
}

// separate follows a vector. The elements of its slices may be views.
func (c *listCopier) separate() {
	for _, s := range c.slabs {
		s.Separate()
	}
}
