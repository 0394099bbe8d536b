package layout

import (
	"slices"
	"unsafe"
)

// Moves copies some fields of one type of values to other places in another type. It goes through a whole vector for each word or two, in a
// loop that has no branch. That is several times as fast as copying one small field after the other. The zero value copies nothing.
type Moves struct {
	ranges []byteRange // in the order of Add; adjacent ones are merged
	steps  []step
}

type byteRange struct {
	from, to, size uintptr
	pointers       []uintptr // their offsets in the range
}

// step copies up to two words, of which only the first may be a pointer.
type step struct {
	from, to, size uintptr
	isPointer      bool
}

// Add adds a field with a layout, and its offsets in both types.
func (m *Moves) Add(l *Layout, from, to uintptr) {
	if last := len(m.ranges) - 1; last < 0 || m.ranges[last].from+m.ranges[last].size != from || m.ranges[last].to+m.ranges[last].size != to {
		m.ranges = append(m.ranges, byteRange{from: from, to: to})
	}
	r := &m.ranges[len(m.ranges)-1]
	for _, offset := range l.pointers {
		r.pointers = append(r.pointers, r.size+offset)
	}
	r.size, m.steps = r.size+l.Size, nil
	for _, r := range m.ranges {
		m.steps = r.appendSteps(m.steps)
	}
}

func (r byteRange) appendSteps(steps []step) []step {
	for at := uintptr(0); at < r.size; {
		next, isPointer := slices.BinarySearch(r.pointers, at)
		if isPointer {
			next++
		}
		end := r.size
		if next < len(r.pointers) {
			end = r.pointers[next]
		}
		size := 2 * word
		for size > end-at {
			size /= 2
		}
		steps, at = append(steps, step{r.from + at, r.to + at, size, isPointer}), at+size
	}
	return steps
}

// Gather copies the fields of the values of src that have the given numbers to the first values of dst.
func Gather[N int32 | uint32](m *Moves, dst, src Values, numbers []N) {
	for _, s := range m.steps {
		to, from := dst.Field(s.to), src.Field(s.from)
		switch {
		case s.isPointer && s.size > word:
			gather[pointerAndWord](to, from, numbers)
		case s.isPointer:
			gather[unsafe.Pointer](to, from, numbers)
		case s.size == 16:
			gather[[16]byte](to, from, numbers)
		case s.size == 8:
			gather[[8]byte](to, from, numbers)
		case s.size == 4:
			gather[[4]byte](to, from, numbers)
		case s.size == 2:
			gather[[2]byte](to, from, numbers)
		default:
			gather[byte](to, from, numbers)
		}
	}
}

// pointerAndWord is, for example, a string.
type pointerAndWord struct {
	Pointer unsafe.Pointer
	Word    uintptr
}

func gather[T any, N int32 | uint32](dst, src Values, numbers []N) {
	for i, n := range numbers {
		*(*T)(dst.At(i)) = *(*T)(src.At(int(n)))
	}
}
