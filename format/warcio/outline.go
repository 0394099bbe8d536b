package warcio

import (
	"slices"
	"sort"
)

// outline has the places of a file that look like the beginning of a record, in order, and then its end. It decides
// where a malformed record ends:
//
//  1. Reading continues at the next headers of a record.
//  2. It skips to the record's expected end instead, unless a sound record covers that place with its content or the
//     file's usual separator: an inner archive doesn't, because the rest of the outer record follows it.
//  3. The expected end is the next gzip member if the file has one per record, or else a record that begins within
//     nearBytes of the declared end.
type outline []mark

// mark is a place in an outline.
type mark struct {
	start int64
	end   int64 // of the content, by its Content-Length; unknown if the headers are not valid
	blank int64 // the bytes before start that may separate records
	next  int   // the mark that end leads to, or unknown

	headed  bool // it has the headers of a record, and is not just a version line
	member  bool // it is the first text of a gzip member
	covered bool // a sound record, with the usual separator, reaches or passes start
}

const (
	unknown = -1
	// nearBytes is the error up to which a length still identifies the next record.
	nearBytes = 64
)

// span is a malformed record, up to the next record.
type span struct {
	start, end int64
	guessed    bool // an inner archive may have been taken for records of the file, or the reverse
}

// malformed returns the malformed records from the one at an offset on. A record in which the file is cut is not
// among them. separated says whether the file ends with a separator.
func (o outline) malformed(offset int64, separated bool) (spans []span) {
	o.link()
	members := o.recordMembers()
	for i := o.at(offset); i < o.eof(); {
		if o[i].next != unknown {
			i = o[i].next
			continue
		}
		first := o.headedAfter(i)
		next := first
		if end := o.expectedEnd(i, members); end > first && !o[end].covered {
			next = end
		}
		beyondFile := next == o.eof() && o[i].end > o[next].start
		if beyondFile && !separated && members == nil {
			break
		}
		spans = append(spans, span{start: o[i].start, end: o[next].start, guessed: next != first || !o[next].member})
		i = next
	}
	return spans
}

func (o outline) eof() int { return len(o) - 1 }

// at returns the first mark at or after an offset, or else the end.
func (o outline) at(offset int64) int {
	return sort.Search(o.eof(), func(i int) bool { return o[i].start >= offset })
}

// link sets next and covered in all marks.
func (o outline) link() {
	for i, m := range o {
		next := o.at(m.end)
		if gap := o[next].start - m.end; gap < 0 || gap > o[next].blank {
			next = unknown
		}
		o[i].next = next
	}
	usual, reach := o.usualGap(), int64(unknown)
	for i, m := range o {
		if o[i].covered = m.start <= reach; m.next != unknown {
			reach = max(reach, m.end+usual)
		}
	}
}

// usualGap returns the most frequent size of a separator, outside the content of sound records.
func (o outline) usualGap() int64 {
	usual := int64(len(separator))
	counts := map[int64]int{usual: 1}
	for i := 0; i < o.eof(); i = max(i+1, o[i].next) {
		if m := o[i]; m.next != unknown {
			gap := o[m.next].start - m.end
			if counts[gap]++; counts[gap] > counts[usual] {
				usual = gap
			}
		}
	}
	return usual
}

// recordMembers returns the marks that begin gzip members, and the end, if the file has a member per record: several
// are known to hold one record, and none to hold more. Otherwise it returns nil.
func (o outline) recordMembers() (members []int) {
	single := 0
	for i, m := range o {
		if !m.member {
			continue
		}
		if m.next != unknown {
			if !o[m.next].member {
				return nil
			}
			single++
		}
		members = append(members, i)
	}
	if single < 2 { // some programs compress only the warcinfo record on its own
		return nil
	}
	return members
}

// headedAfter returns the next mark with headers, or else the end.
func (o outline) headedAfter(i int) int {
	return i + 1 + slices.IndexFunc(o[i+1:], func(m mark) bool { return m.headed })
}

// expectedEnd returns the mark that should follow a malformed record, or unknown.
func (o outline) expectedEnd(i int, members []int) int {
	if members != nil && o[i].member {
		return members[sort.SearchInts(members, i+1)]
	}
	nearest, least := unknown, int64(nearBytes)
	after := o.at(o[i].end)
	for j := max(after-1, i+1); j <= after; j++ {
		miss := max(o[i].end-o[j].start, o[j].start-o[j].blank-o[i].end)
		if o[j].headed && miss <= least {
			nearest, least = j, miss
		}
	}
	return nearest
}
