package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"unsafe"
)

const (
	// Magic begins and ends a file.
	Magic          = "PAR1"
	magicEncrypted = "PARE"
	// TailBytes is the end of a file: the length of the footer and the magic number.
	TailBytes = 8
	// MinBytes is the size of the smallest file.
	MinBytes = int64(len(Magic) + TailBytes)
)

// FooterBytes returns the length of the footer that is before the tail of a file of the given size.
func FooterBytes(tail []byte, size int64) (int64, error) {
	switch {
	case size < MinBytes || len(tail) < TailBytes:
		return 0, Damagef("the file is too short to be a Parquet file")
	case string(tail[4:]) == magicEncrypted:
		return 0, errors.New("the file is encrypted, which Fletch can't read: write it without encryption")
	case string(tail[4:]) != Magic:
		return 0, Damagef("the file does not end like a Parquet file: it is another one, or it was not written to its end")
	}
	n := int64(binary.LittleEndian.Uint32(tail))
	if n > size-MinBytes {
		return 0, Damagef("the footer would be longer than the file: the file is damaged")
	}
	return n, nil
}

// Footer describes a file.
type Footer struct {
	Root      *Node
	Columns   int // how many there are
	Groups    []Group
	CreatedBy string
	Orders    []Order // by column; older files have none
	// ArrowSchema says that the file carries an Arrow schema, which may know more of a column than its Parquet type does.
	ArrowSchema bool
}

// Group is a row group.
type Group struct {
	Rows int64
	// Start and Bytes are where its columns are in the file.
	Start, Bytes int64
	Columns      []Chunk // those that were asked for, in that order
}

// Chunk is one column of a row group.
type Chunk struct {
	Codec  Codec
	Values int64 // with nulls and empty lists
	// Start and Bytes are where its pages are.
	Start, Bytes int64
	Stats        Statistics
	Bloom        Span
	ColumnIndex  Span
	OffsetIndex  Span
}

// Span is a part of a file. It is empty if the file does not have the part, or does not say its length.
type Span struct{ Start, Bytes int64 }

// Statistics are bounds of the values, in the encoding PLAIN but without the length of a string. They are nil if they are unknown.
type Statistics struct {
	Min, Max []byte
	// Old says that the bounds are those of older files, which compare all values as signed.
	Old     bool
	Loose   bool  // the writer says that a bound need not be one of the values
	Nulls   int64 // -1 if that is unknown
	AllNull bool  // there is no other value; only known of pages
}

// ReadFooter decodes a footer. want is called with the schema and returns the numbers of the columns that Group.Columns has. hold takes the
// memory for what is decoded; the footer keeps parts of data.
func ReadFooter(data []byte, size int64, want func(*Footer) []int, hold func(bytes int64) error) (*Footer, error) {
	f, d := &Footer{}, &decoder{data: data, typ: thriftStruct}
	var meta metadata
	var groups *decoder // the schema may come after them
	take := func(bytes int64) error {
		if err := hold(bytes); err != nil {
			return &refusal{err}
		}
		return nil
	}
	d.structure(func(id int) {
		switch id {
		case 2:
			f.Root, f.Columns = d.schema(take)
		case 4:
			groups = new(*d)
		case 5:
			d.list(func() { d.keyValue(&meta) })
		case 6:
			f.CreatedBy = string(d.binary())
		case 7:
			d.list(func() { f.Orders = append(f.Orders, d.order()) })
		}
	})
	if f.Root == nil || groups == nil {
		d.fail(errors.New("it has no schema or no row groups"))
	}
	if d.err != nil {
		return nil, footerError("", d.err)
	}
	meta.apply(f)
	wanted := want(f)
	r := &groupReader{decoder: groups, size: size, places: make(map[int][]int, len(wanted)), wanted: len(wanted), columns: f.Columns}
	r.categoricals = f.mayHaveCategoricals()
	for place, column := range wanted {
		r.places[column] = append(r.places[column], place)
	}
	groups.list(func() {
		if err := take(int64(unsafe.Sizeof(Group{})) + int64(len(wanted))*int64(unsafe.Sizeof(Chunk{}))); err != nil {
			groups.fail(err)
			return
		}
		f.Groups = append(f.Groups, r.group())
	})
	if groups.err != nil {
		return nil, footerError(fmt.Sprintf("row group %d: ", len(f.Groups)), groups.err)
	}
	return f, nil
}

// refusal is why a footer can't be read although it may be sound.
type refusal struct{ error }

func footerError(place string, err error) error {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.error
	}
	return Damagef("the footer is damaged: %s%w", place, err)
}

// order reads the ColumnOrder union.
func (d *decoder) order() (o Order) {
	d.structure(func(id int) {
		if id == int(TypeOrder) || id == int(TotalOrder) {
			o = Order(id)
		}
	})
	return o
}

type groupReader struct {
	*decoder
	size    int64         // of the file
	places  map[int][]int // by column: where it belongs in Group.Columns
	wanted  int
	columns int // of the file

	categoricals bool // see Footer.mayHaveCategoricals
}

func (r *groupReader) group() (g Group) {
	g.Columns = make([]Chunk, r.wanted)
	column, start, end := 0, int64(math.MaxInt64), int64(0)
	g.Rows = -1
	r.structure(func(id int) {
		switch id {
		case 1:
			r.list(func() {
				places := r.places[column]
				c := r.chunk(len(places) > 0)
				start, end = min(start, c.Start), max(end, c.Start+c.Bytes)
				for _, place := range places {
					g.Columns[place] = c
				}
				column++
			})
		case 3:
			g.Rows = r.count()
		}
	})
	if r.err == nil && (g.Rows < 0 || column != r.columns) {
		r.fail(fmt.Errorf("it has %d columns instead of %d, or no number of rows", column, r.columns))
	}
	if column > 0 {
		g.Start, g.Bytes = start, end-start
	}
	return g
}

// chunk reads the metadata of a chunk; the statistics only if it is wanted.
func (r *groupReader) chunk(wanted bool) (c Chunk) {
	known, elsewhere, encrypted := false, false, false
	r.structure(func(id int) {
		switch id {
		case 1:
			elsewhere = len(r.binary()) > 0
		case 3:
			r.columnData(&c, wanted)
			known = true
		case 4:
			c.OffsetIndex.Start = r.count()
		case 5:
			c.OffsetIndex.Bytes = r.count()
		case 6:
			c.ColumnIndex.Start = r.count()
		case 7:
			c.ColumnIndex.Bytes = r.count()
		case 8:
			encrypted = true
		}
	})
	switch {
	case r.err != nil:
	case elsewhere:
		r.fail(&refusal{errors.New("the data is in another file: read the files that have the data, not one that lists them")})
	case encrypted:
		r.fail(&refusal{errors.New("the file has encrypted columns, which Fletch can't read: write it without encryption")})
	case !known || c.Start > r.size || c.Bytes > r.size-c.Start:
		r.fail(errors.New("a column lies outside of the file"))
	}
	for _, s := range []*Span{&c.Bloom, &c.ColumnIndex, &c.OffsetIndex} {
		if s.Start > r.size || s.Bytes > r.size-s.Start {
			*s = Span{} // indexes and Bloom filters are optional
		}
	}
	return c
}

func (r *groupReader) columnData(c *Chunk, wanted bool) {
	var dictionary, data int64
	var indexed bool // some pages refer to a dictionary
	c.Stats.Nulls = -1
	r.structure(func(id int) {
		switch id {
		case 2:
			if wanted {
				r.list(func() {
					e := Encoding(r.int32())
					indexed = indexed || e == PlainDictionary || e == RLEDictionary
				})
			}
		case 4:
			c.Codec = Codec(r.int32())
		case 5:
			c.Values = r.count()
		case 7:
			c.Bytes = r.count()
		case 9:
			data = r.count()
		case 11:
			dictionary = r.int64()
		case 12:
			if wanted {
				c.Stats = r.statistics()
			}
		case 14:
			c.Bloom.Start = r.count()
		case 15:
			c.Bloom.Bytes = r.count()
		}
	})
	if r.categoricals && indexed && c.Stats.Old {
		c.Stats.Min, c.Stats.Max = nil, nil
	}
	c.Start = data
	if dictionary > 0 && dictionary < data { // some writers say zero although there is a dictionary
		c.Start = dictionary
	}
}

func (d *decoder) statistics() Statistics {
	var oldLo, oldHi []byte
	s := Statistics{Nulls: -1}
	d.structure(func(id int) {
		switch id {
		case 1:
			oldHi = d.binary()
		case 2:
			oldLo = d.binary()
		case 3:
			s.Nulls = d.int64()
		case 5:
			s.Max = d.binary()
		case 6:
			s.Min = d.binary()
		case 7, 8:
			s.Loose = !d.bool() || s.Loose
		}
	})
	if s.Min == nil && s.Max == nil {
		s.Min, s.Max, s.Old = oldLo, oldHi, true
	}
	return s
}
