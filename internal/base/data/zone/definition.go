package zone

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The flags of a definition.
const (
	flagFixed = 1 << iota // an offset follows the name, in place of rules
	flagLocal             // the zone was time.Local
)

var errDefinition = errors.New("the definition of a time zone is not valid")

// fixedZone is a zone that time.FixedZone can make.
type fixedZone struct {
	name   string
	offset int
	era    int32
	local  bool
}

func fixedZoneOf(t time.Time, era int32) (z fixedZone, ok bool) {
	if start, end := t.ZoneBounds(); !start.IsZero() || !end.IsZero() {
		return z, false
	}
	z = fixedZone{era: era, local: t.Location() == time.Local}
	z.name, z.offset = t.Zone()
	return z, z.name == t.Location().String() && !t.IsDST()
}

// define returns the entry of a time's zone in an era.
func define(t time.Time, era int32) *entry {
	location, name := t.Location(), t.Location().String()
	fixed, isFixed := fixedZoneOf(t, era)
	var flags byte
	if isFixed {
		flags |= flagFixed
	}
	if location == time.Local {
		flags |= flagLocal
	}
	b := appendBytes(append(binary.AppendVarint(nil, int64(era)), flags), name)
	if isFixed {
		b = binary.AppendVarint(b, int64(fixed.offset))
	} else {
		b = rulesOf(location).appendTZif(b)
	}
	return intern(string(b), location, era, identityOf(flags, name, int64(fixed.offset)))
}

func identityOf(flags byte, name string, offset int64) string {
	switch {
	case flags&flagLocal != 0: // its name depends on how the process has found it
		return "Local"
	case flags&flagFixed != 0:
		return name + " " + strconv.FormatInt(offset, 10)
	default:
		return name
	}
}

// Definition returns the bytes from which any process can make a zone other than UTC.
func (n Number) Definition() string { return n.entry().definition }

// Parse returns the number that this process has for a definition. A zone that was time.Local is that again if it
// has the same name and rules here.
func Parse(definition string) (Number, error) {
	if e := entryOf(definition); e != nil {
		return e.number, nil
	}
	definition = strings.Clone(definition) // it may be a view of a batch
	p := parser{rest: []byte(definition)}
	era := int32(p.varint())
	flags := byte(p.uvarint())
	name := string(p.bytes())
	var offset int64
	if flags&flagFixed != 0 {
		offset = p.varint()
	}
	if p.failed {
		return UTC, errDefinition
	}
	if flags&flagLocal != 0 && time.Local != time.UTC {
		if e := define(time.Unix(0, 0), era); e.definition == definition {
			return e.number, nil
		}
	}
	location := time.FixedZone(name, int(offset))
	if flags&flagFixed == 0 {
		var err error
		if location, err = time.LoadLocationFromTZData(name, p.rest); err != nil {
			return UTC, fmt.Errorf("time zone %q: %w", name, err)
		}
	}
	return intern(definition, location, era, identityOf(flags, name, offset)).number, nil
}

// appendBytes appends a text after its length.
func appendBytes(dst []byte, text string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// parser reads varints and texts. After a failure, it returns zeroes.
type parser struct {
	rest   []byte
	failed bool
}

func (p *parser) uvarint() uint64 {
	v, n := binary.Uvarint(p.rest)
	if n <= 0 {
		*p = parser{failed: true}
		return 0
	}
	p.rest = p.rest[n:]
	return v
}

func (p *parser) varint() int64 {
	v := p.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// bytes reads what appendBytes has appended.
func (p *parser) bytes() (text []byte) {
	n := p.uvarint()
	if n > uint64(len(p.rest)) {
		*p = parser{failed: true}
		return nil
	}
	text, p.rest = p.rest[:n], p.rest[n:]
	return text
}
