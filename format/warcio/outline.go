package warcio

import (
	"slices"
	"sort"
)

// outline has the places of a file that look like the beginning of a record, in order, and then its end. Some may be
// within the content of another record, because an archive can contain an archive. Normally the outer record's length
// leads past these. If that length is wrong, the outline tells them from the file's own records. In doubt it skips too
// much, because the quarantine reports what is skipped, and nothing would report an invented record.
type outline []mark

// mark is a place in an outline.
type mark struct {
	start       int64
	length, end int64 // of the content, by its Content-Length; end is unknown if the headers are not valid
	separator   int64 // the size of two of its line ends
	blank       int64 // the bytes before start that may separate records
	breaks      int   // the newlines among them

	headed     bool // it has the headers of a record, and is not just a version line
	terminated bool // two line ends follow end
	inHeaders  bool // it is among the headers of the previous mark
	inPayload  bool // it begins the content or the HTTP body of the previous mark
	member     bool // it begins a gzip member

	next int // the mark that its length leads to, or unknown
	last int // the last mark of its chain, in which lengths and ordinary separators lead from one to the next
}

const (
	unknown = -1
	// nearBytes is the error up to which a length still identifies the next record.
	nearBytes = 16
	// maxQuotedBytes limits the records that a text is assumed to quote. Without a limit, some padding far away would
	// make all records before it seem quoted.
	maxQuotedBytes = 1 << 20
)

// span is a malformed record, up to the next record.
type span struct{ start, end int64 }

// malformed returns the malformed records from the one at an offset on. A record in which the file is cut is not
// among them. It changes the outline.
func (o outline) malformed(offset int64) (spans []span) {
	o.link()
	perRecord := o[o.at(offset)].member && o.isCompressedPerRecord()
	if perRecord {
		o = slices.DeleteFunc(o, func(m mark) bool { return !m.member })
		o.link()
	}
	for i := o.at(offset); i < o.eof(); {
		next := o[i].next
		if perRecord {
			next = i + 1
		} else if next == unknown {
			next = o.after(i)
		}
		cut := next == o.eof() && o[i].end > o[next].start && !o.isSeparated(next) && !perRecord
		if next != o[i].next && !cut {
			spans = append(spans, span{o[i].start, o[next].start})
		}
		i = next
	}
	return spans
}

func (o outline) eof() int { return len(o) - 1 }

// at returns the first mark at or after an offset, or else the end.
func (o outline) at(offset int64) int {
	return sort.Search(o.eof(), func(i int) bool { return o[i].start >= offset })
}

// link sets next and last in all marks.
func (o outline) link() {
	for i := o.eof(); i >= 0; i-- {
		m, next := &o[i], o.at(o[i].end)
		m.next, m.last = unknown, i
		if m.end < o[next].start-o[next].blank || m.end > o[next].start {
			continue
		}
		if m.end == o[next].start && o[next].inPayload && o.isEnclosed(next) {
			continue // the length leaves out an inner archive
		}
		if m.next = next; !o.hasTwoSeparators(i) {
			m.last = o[next].last
		}
	}
}

// gap returns the bytes between the content of a mark and the next one, which must be known.
func (o outline) gap(i int) int64 { return o[o[i].next].start - o[i].end }

// hasTwoSeparators reports whether a record ends as the last one of an inner archive does.
func (o outline) hasTwoSeparators(i int) bool {
	return o[i].next != unknown && o.gap(i) >= 2*o[i].separator && o[o[i].next].breaks >= 4
}

// isCompressedPerRecord reports whether the file has several gzip members, of which none is known to hold two records.
func (o outline) isCompressedPerRecord() bool {
	members := 0
	for _, m := range o[:o.eof()] {
		if !m.member {
			continue
		}
		if m.next != unknown && !o[m.next].member {
			return false
		}
		members++
	}
	return members > 1
}

// after returns the record that follows a malformed one.
func (o outline) after(bad int) int {
	near, i := o.nearEnd(bad), o.headedFrom(bad+1)
	if i == near && !o[i].inPayload {
		return i
	}
	for i < o.eof() {
		switch last := o[i].last; {
		case o.isEnclosed(i):
			i = o.at(o[last].end)
		case o.isSeparated(i), near == unknown && o.interrupts(i, bad):
			return i
		case last == o.eof() && near > i: // an inner archive without its last separator
			i = near
		default: // an inner archive that is cut or malformed itself
			i = max(last+1, near)
		}
		i = o.headedFrom(i)
	}
	return i
}

// headedFrom skips the marks without headers.
func (o outline) headedFrom(i int) int {
	for i < o.eof() && !o[i].headed {
		i++
	}
	return min(i, o.eof())
}

// nearEnd returns the mark that the length of a record almost leads to, or unknown.
func (o outline) nearEnd(i int) int {
	want, tolerance := o[i].end+o[i].separator, min(nearBytes, o[i].length/4)
	near := o.headedFrom(max(o.at(want-tolerance), i+1))
	if miss := o[near].start - want; o[i].end == unknown || max(miss, -miss) > tolerance {
		return unknown
	}
	return near
}

// isEnclosed reports whether the chain of a mark is followed by the rest of an outer record: by more content, or by a
// second separator.
func (o outline) isEnclosed(i int) bool {
	last := o[i].last
	switch {
	case o.isSeparated(i) && o[last].end-o[i].start > maxQuotedBytes:
		return false
	case o.hasTwoSeparators(last):
		return o.gap(last) > o[i].blank // otherwise the program pads all records
	}
	return o[last].terminated
}

// isSeparated reports whether a separator precedes a mark, or its program writes none.
func (o outline) isSeparated(i int) bool {
	m := o[i]
	return !m.inPayload && (m.breaks >= 2 || m.next != unknown && o.gap(i) < m.separator)
}

// interrupts reports whether a sound record seems to have been appended to an incomplete one.
func (o outline) interrupts(i, bad int) bool {
	incomplete := o[bad].end > o[i].start || o[i].inHeaders
	return incomplete && !o[i].inPayload && o[i].next != unknown
}
