package shuffle

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/internal/base/data/extent"
)

// Reads collects reads of files, so that each file is opened once and adjacent ranges take one system call. Blocks are needed partition
// after partition, but they are adjacent producer by producer. The zero value is empty.
type Reads struct {
	files  []*File // in the order of their first ranges
	ranges map[*File][]byteRange
	merged []byte
}

// byteRange is memory that is to be filled from an offset of a file.
type byteRange struct {
	offset int64
	to     []byte
}

// Add makes the next Do fill b from an offset of f.
func (r *Reads) Add(f *File, b []byte, offset int64) {
	if r.ranges == nil {
		r.ranges = map[*File][]byteRange{}
	}
	ranges := r.ranges[f]
	if len(ranges) == 0 {
		r.files = append(r.files, f)
	}
	r.ranges[f] = append(ranges, byteRange{offset, b})
}

// Do reads what has been added since the last call. If it fails, it returns the file that it could not read.
func (r *Reads) Do() (*File, error) {
	defer func() { r.files, r.ranges = r.files[:0], nil }()
	for _, f := range r.files {
		if err := r.read(f, r.ranges[f]); err != nil {
			return f, fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return nil, nil
}

// mergeBytes is the length up to which ranges are read together. They are then copied, which costs more than a system call for longer ones.
const mergeBytes = 64 << 10

func (r *Reads) read(f *File, ranges []byteRange) error {
	file, err := f.open()
	if err != nil {
		return err
	}
	defer file.Close()
	slices.SortFunc(ranges, func(a, b byteRange) int { return cmp.Compare(a.offset, b.offset) })
	for len(ranges) > 0 {
		offset, b := ranges[0].offset, ranges[0].to
		n, length := 1, len(b)
		for ; n < len(ranges) && ranges[n].offset == offset+int64(length) && length+len(ranges[n].to) <= mergeBytes; n++ {
			length += len(ranges[n].to)
		}
		if n > 1 {
			r.merged = slices.Grow(r.merged[:0], length)
			b = r.merged[:length]
		}
		if err := extent.ReadFull(file, b, offset); err != nil {
			return err
		}
		for i := 0; n > 1 && i < n; i++ {
			b = b[copy(ranges[i].to, b):]
		}
		ranges = ranges[n:]
	}
	return nil
}
