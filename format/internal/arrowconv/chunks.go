package arrowconv

import (
	"iter"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
)

// A chunk ends after so many values or bytes of strings. No task counts the memory of chunks, so they stay small.
const (
	chunkValues = 512
	chunkBytes  = 64 << 10
)

// chunks converts the values of a column that are present, and reports those that do not fit. It yields them with their rows, a few at a
// time. Both are valid until the next chunk. Absent values are left out because they may be anything, and an error for each would be slow.
func (c *converter) chunks(a arrow.Array, conversion cast.Conversion, name string, absent func(int) bool) iter.Seq2[[]int, *flat.Values] {
	return func(yield func([]int, *flat.Values) bool) {
		dictionary, coded := a.(*array.Dictionary)
		texts, plain := a.(*array.String)
		stored, converted := flat.NewValues(cast.TypeOf(a.DataType()).Width), flat.NewValues(conversion.Width)
		rows, entries := make([]int, 0, min(a.Len(), chunkValues)), []int(nil)
		bad := func(i int, why string) { c.reportBad(name, rows[i], "it "+why) }
		for next, n := 0, a.Len(); next < n; {
			for rows = rows[:0]; next < n && len(rows) < chunkValues; next++ {
				if !absent(next) {
					rows = append(rows, next)
				}
			}
			if len(rows) == 0 {
				return
			}
			chunk := stored
			switch {
			case coded:
				entries = entries[:0]
				for _, row := range rows {
					entries = append(entries, dictionary.GetValueIndex(row))
				}
				load(stored, dictionary.Dictionary(), entries)
			case stored.Width > 0 && a.DataType().ID() != arrow.STRUCT && consecutive(rows):
				chunk = &flat.Values{Width: stored.Width, Fixed: shared(a, stored.Width)[0].Bytes()[rows[0]*stored.Width:][:len(rows)*stored.Width]}
			case plain && a.Data().Buffers()[2] != nil && consecutive(rows): // clipped, so that a damaged offset causes a panic
				chunk = &flat.Values{Offsets: texts.ValueOffsets()[rows[0]:][:len(rows)+1], Bytes: slices.Clip(a.Data().Buffers()[2].Bytes())}
			default:
				load(stored, a, rows)
			}
			if loaded := chunk.Len(); loaded < len(rows) {
				rows, next = rows[:loaded], rows[loaded]
			}
			if conversion.Convert != nil {
				converted.Reset()
				conversion.Convert(converted, chunk, bad)
				chunk = converted
			}
			if !yield(rows, chunk) {
				return
			}
		}
	}
}

// consecutive reports whether the rows of a chunk have no gap.
func consecutive(rows []int) bool { return rows[len(rows)-1]-rows[0] == len(rows)-1 }

// load sets dst to the values of a at some indexes. Of long strings it takes only the first ones, but at least one.
func load(dst *flat.Values, a arrow.Array, at []int) {
	dst.Reset()
	if own, ok := a.(*array.Struct); ok {
		loadTimes(dst, own, at)
	} else if dst.Width > 0 {
		move(dst.Extend(len(at)), ascending[:len(at)], shared(a, dst.Width)[0].Bytes(), at, dst.Width)
	} else {
		for get := bytesOf(a); len(at) > 0 && len(dst.Bytes) < chunkBytes; at = at[1:] {
			dst.Append(zerocopy.StringBytes(get(at[0])))
		}
	}
}

// loadTimes is load for Fletch's own form of times.
func loadTimes(dst *flat.Values, a *array.Struct, at []int) {
	seconds, nanos := flat.NewValues(8), a.Field(1).(*array.Int32)
	load(seconds, a.Field(0), at)
	times, _ := cast.Find(cast.TypeOf(a.Field(0).DataType()), a.DataType())
	times.Convert(dst, seconds, nil)
	instants := zerocopy.Slice[cast.Instant](dst.Fixed)
	for i, v := range instants {
		instants[i] = cast.InstantOf(v.Time().Add(time.Duration(nanos.Value(at[i]))))
	}
}

// ascending has the indexes of a chunk.
var ascending = func() (all [chunkValues]int) {
	for i := range all {
		all[i] = i
	}
	return all
}()

// move copies the values of src at some indexes to those of dst at others. An index that is out of range causes a panic.
func move(dst []byte, to []int, src []byte, from []int, width int) {
	switch width {
	case 1:
		moveAs(dst, to, src, from)
	case 2:
		moveAs(zerocopy.Slice[uint16](dst), to, zerocopy.Slice[uint16](src), from)
	case 4:
		moveAs(zerocopy.Slice[uint32](dst), to, zerocopy.Slice[uint32](src), from)
	case 8:
		moveAs(zerocopy.Slice[uint64](dst), to, zerocopy.Slice[uint64](src), from)
	case 16:
		moveAs(zerocopy.Slice[[2]uint64](dst), to, zerocopy.Slice[[2]uint64](src), from)
	default: // a decimal of 256 bits
		moveAs(zerocopy.Slice[[4]uint64](dst), to, zerocopy.Slice[[4]uint64](src), from)
	}
}

func moveAs[E any](dst []E, to []int, src []E, from []int) {
	for i, at := range from {
		dst[to[i]] = src[at]
	}
}
