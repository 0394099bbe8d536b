package zone

import (
	"encoding/binary"
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
)

// Appendix holds the zones of some batches apart from them, for a file whose times other programs read too. A writer
// calls Remove with each batch, and then Append. A reader calls ParseAppendix, and then Restore with the same batches.
type Appendix struct {
	zones Set
	runs  []run // of the times of all batches, in the order of walk
}

// run is consecutive times with the same zone.
type run struct {
	number Number
	times  uint64
}

// Remove notes the zones of a batch, and returns it in UTC. The memory of rec must be the garbage collector's.
func (a *Appendix) Remove(rec arrow.Record) arrow.Record {
	a.zones.AddBatch(rec)
	walkBatch(rec, 0, int(rec.NumRows()), func(c column) {
		for i := range c.nano {
			n := c.at(i)
			if _, known := a.zones[n]; !known {
				n = UTC
			}
			if len(a.runs) == 0 || a.runs[len(a.runs)-1].number != n {
				a.runs = append(a.runs, run{number: n})
			}
			a.runs[len(a.runs)-1].times++
		}
	})
	if a.Empty() {
		return rec
	}
	return InUTC(rec)
}

// Empty reports whether all times are in UTC, so that the appendix can be left out.
func (a *Appendix) Empty() bool { return len(a.zones) == 0 }

// Append appends the appendix to dst.
func (a *Appendix) Append(dst []byte) []byte {
	dst = a.zones.AppendDefinitions(dst)
	for _, r := range a.runs {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(r.number)), r.times)
	}
	return dst
}

// ParseAppendix reads what Append has appended.
func ParseAppendix(b []byte) (*Appendix, error) {
	var numbers Renumbering
	rest, err := numbers.Learn(b)
	if err != nil {
		return nil, err
	}
	a := new(Appendix)
	for p := (parser{rest: rest}); len(p.rest) > 0; {
		r := run{number: numbers.of(Number(p.uvarint())), times: p.uvarint()}
		if r.times == 0 || r.number != UTC && r.number.entry() == nil {
			return nil, errors.New("the list of time zones is not valid")
		}
		a.runs = append(a.runs, r)
	}
	return a, nil
}

// Restore returns the next batch with its zones. The memory of rec must be the garbage collector's.
func (a *Appendix) Restore(rec arrow.Record) arrow.Record {
	if len(a.runs) == 0 {
		return rec
	}
	return rewrite(rec, func(c column) {
		for i := 0; i < len(c.nano) && len(a.runs) > 0; i++ {
			r := &a.runs[0]
			if r.number != UTC {
				c.sec[i] = withUpper(c.sec[i], r.number)
				c.nano[i] |= zoned
			}
			if r.times--; r.times == 0 {
				a.runs = a.runs[1:]
			}
		}
	})
}
