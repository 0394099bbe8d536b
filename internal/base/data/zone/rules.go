package zone

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"runtime"
	"time"
)

// rules are the contents of a time.Location.
type rules struct {
	types       []localType
	transitions []transition
	extend      string // a POSIX TZ string, for the times after the last transition
}

// localType is an offset from UTC with its abbreviation, such as CEST.
type localType struct {
	abbreviation string
	offset       int64
	isDST        bool
}

// transition is the second from which on a type applies.
type transition struct {
	when  int64
	index uint8
}

// rulesOf reads the unexported fields of a location, because package time has no way to write one. Its name is not
// enough: the reader may have another database or none, and a job can give any name to any rules. See
// docs/internals/tricks.md.
func rulesOf(location *time.Location) (r rules) {
	_ = location.String() // time.Local is loaded at its first use
	v := reflect.ValueOf(location).Elem()
	for _, z := range fieldOf(v, "zone").Seq2() {
		r.types = append(r.types, localType{
			abbreviation: fieldOf(z, "name").String(),
			offset:       fieldOf(z, "offset").Int(),
			isDST:        fieldOf(z, "isDST").Bool(),
		})
	}
	if r.types == nil { // as in time.Local on a machine without a zone
		r.types = []localType{{abbreviation: "UTC"}}
	}
	if all := fieldOf(v, "tx"); all.Len() > 0 {
		when, index := indexOf(all.Type().Elem(), "when"), indexOf(all.Type().Elem(), "index")
		r.transitions = make([]transition, all.Len())
		for i := range r.transitions {
			r.transitions[i] = transition{all.Index(i).Field(when).Int(), uint8(all.Index(i).Field(index).Uint())}
		}
	}
	r.extend = fieldOf(v, "extend").String()
	return r
}

func fieldOf(v reflect.Value, name string) reflect.Value { return v.Field(indexOf(v.Type(), name)) }

func indexOf(t reflect.Type, name string) int {
	f, ok := t.FieldByName(name)
	if !ok {
		panic(fmt.Sprintf("this Fletch can't read the time zones of %s: upgrade Fletch, or call UTC on the job's times",
			runtime.Version()))
	}
	return f.Index[0]
}

// appendTZif appends the rules as a file of version 2 of RFC 8536, whose block for version 1 is empty.
func (r rules) appendTZif(dst []byte) []byte {
	var types, abbreviations []byte
	for _, t := range r.types {
		text := append([]byte(t.abbreviation), 0)
		at := bytes.Index(abbreviations, text)
		if at < 0 {
			at = len(abbreviations)
			abbreviations = append(abbreviations, text...)
		}
		var isDST byte
		if t.isDST {
			isDST = 1
		}
		types = append(binary.BigEndian.AppendUint32(types, uint32(t.offset)), isDST, byte(at))
	}
	dst = appendHeader(dst, 0, 0, 0)
	dst = appendHeader(dst, len(r.transitions), len(r.types), len(abbreviations))
	for _, t := range r.transitions {
		dst = binary.BigEndian.AppendUint64(dst, uint64(t.when))
	}
	for _, t := range r.transitions {
		dst = append(dst, t.index)
	}
	return fmt.Appendf(dst, "%s%s\n%s\n", types, abbreviations, r.extend)
}

func appendHeader(dst []byte, transitions, types, abbreviationBytes int) []byte {
	const unused = 15 + 3*4 // reserved bytes, and the counts of indicators and leap seconds
	dst = append(append(dst, "TZif2"...), make([]byte, unused)...)
	for _, count := range []int{transitions, types, abbreviationBytes} {
		dst = binary.BigEndian.AppendUint32(dst, uint32(count))
	}
	return dst
}
