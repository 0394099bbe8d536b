package held

import (
	"reflect"
	"unsafe"
)

// loader brings values into the processor's cache, with what they point to. Each of its loops makes the same read in many
// values and does nothing else, so their cache misses overlap.
type loader struct {
	size     uintptr
	texts    []uintptr // the offsets of strings
	children []child
}

// child is a pointer or a slice in a value.
type child struct {
	loader
	offset  uintptr
	isSlice bool
	targets []unsafe.Pointer
}

// newLoader returns a loader that follows pointers and slices to the given depth.
func newLoader(t reflect.Type, depth int) loader {
	l := loader{size: t.Size()}
	l.add(t, 0, depth)
	return l
}

func (l *loader) add(t reflect.Type, offset uintptr, depth int) {
	switch kind := t.Kind(); {
	case kind == reflect.String:
		l.texts = append(l.texts, offset)
	case kind == reflect.Struct:
		for f := range t.Fields() {
			if f.IsExported() || f.Anonymous {
				l.add(f.Type, offset+f.Offset, depth)
			}
		}
	case (kind == reflect.Pointer || kind == reflect.Slice) && depth > 0:
		c := child{loader: newLoader(t.Elem(), depth-1), offset: offset, isSlice: kind == reflect.Slice}
		l.children = append(l.children, c)
	}
}

// load returns the sum of the bytes that it has read. The caller must keep that, or the compiler removes the reads.
func (l *loader) load(values []unsafe.Pointer) (sum byte) {
	const line = 64
	if l.size == 0 {
		return 0
	}
	for _, v := range values {
		for at := uintptr(0); at < l.size; at += line {
			sum += *(*byte)(unsafe.Add(v, at))
		}
		sum += *(*byte)(unsafe.Add(v, l.size-1))
	}
	for _, offset := range l.texts {
		for _, v := range values {
			if text := *(*string)(unsafe.Add(v, offset)); text != "" {
				sum += text[0] + text[len(text)/2] + text[len(text)-1]
			}
		}
	}
	for i := range l.children {
		sum += l.children[i].loadFrom(values)
	}
	return sum
}

// loadFrom loads the targets of pointers, or the first and last elements of slices.
func (c *child) loadFrom(values []unsafe.Pointer) byte {
	c.targets = c.targets[:0]
	for _, v := range values {
		field := unsafe.Add(v, c.offset)
		switch first := *(*unsafe.Pointer)(field); {
		case first == nil:
		case !c.isSlice:
			c.targets = append(c.targets, first)
		default:
			if n := len(*(*[]byte)(field)); n > 0 {
				c.targets = append(c.targets, first, unsafe.Add(first, uintptr(n-1)*c.size))
			}
		}
	}
	defer clear(c.targets)
	return c.load(c.targets)
}
