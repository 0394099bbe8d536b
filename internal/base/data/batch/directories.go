package batch

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// nullDirectory is the value in a directory name that stands for null. Hive and Spark also use it for empty strings.
const nullDirectory = "__HIVE_DEFAULT_PARTITION__"

// maxName is how long the name of a file or directory can be, in bytes.
const maxName = 255

// CheckDirectories returns an error unless the records can be partitioned into directories by the columns in by.
func (c *RowCodec) CheckDirectories(by []string) error {
	t, fields := c.typ, c.fields
	if c.scalar {
		fields = nil
	}
	var names []string
	for _, f := range fields {
		names = append(names, f.name)
	}
	for i, name := range by {
		at := slices.Index(names, name)
		if at < 0 {
			return fmt.Errorf("there is no column %q for By: records of type %v have the columns %q", name, t, names)
		}
		if slices.Contains(by[:i], name) {
			return fmt.Errorf("the column %q is twice in By", name)
		}
		if id := fields[at].column.dataType().ID(); id != arrow.STRING && id != arrow.BOOL && id != arrow.DATE32 && !arrow.IsInteger(id) {
			return fmt.Errorf("the column %q of By has a type that can't name directories: use a string, a whole number, a bool or a Date, such as engine.DateOf(t)", name)
		}
	}
	if len(by) == len(names) {
		return fmt.Errorf("all columns of %v are in By, so the files would have none", t)
	}
	return nil
}

// Directory is the Hive-style partition directory of a record: country=DE/year=2026.
type Directory struct {
	Name string
	Hash uint64 // of the name
}

// Directories finds the directories of records. Only one goroutine may use it.
type Directories struct {
	by    []string
	known map[string]*Directory // the latest ones by the values of the columns, encoded
	key   []byte                // of the last row
}

// maxCached limits the cache of directories.
const maxCached = 10_000

// NewDirectories returns Directories for the values of the columns in by, which CheckDirectories has accepted.
func NewDirectories(by []string) *Directories {
	return &Directories{by: by, known: map[string]*Directory{}}
}

// Of calls f with the directory of each row. Consecutive rows with the same values are cheap.
func (d *Directories) Of(rec arrow.Record, f func(*Directory)) error {
	columns := make([]arrow.Array, len(d.by))
	for i, name := range d.by {
		columns[i] = rec.Column(rec.Schema().FieldIndices(name)[0])
	}
	var last *Directory
	var next []byte
	for row := range int(rec.NumRows()) {
		next = next[:0]
		for _, c := range columns {
			next = appendValue(next, c, row)
		}
		if last == nil || string(next) != string(d.key) {
			d.key, next = next, d.key
			var err error
			if last, err = d.find(columns, row); err != nil {
				return err
			}
		}
		f(last)
	}
	return nil
}

// appendValue encodes a value, so that different ones have different codes.
func appendValue(dst []byte, column arrow.Array, row int) []byte {
	if column.IsNull(row) {
		return append(dst, 0)
	}
	dst = append(dst, 1)
	switch c := column.(type) {
	case *array.String:
		s := c.Value(row)
		return append(binary.LittleEndian.AppendUint32(dst, uint32(len(s))), s...)
	case *array.Int32:
		return binary.LittleEndian.AppendUint32(dst, uint32(c.Value(row)))
	case *array.Date32:
		return binary.LittleEndian.AppendUint32(dst, uint32(c.Value(row)))
	case *array.Int64:
		return binary.LittleEndian.AppendUint64(dst, uint64(c.Value(row)))
	default:
		return append(append(dst, c.ValueStr(row)...), 0)
	}
}

// find returns the directory of the row whose values are in key.
func (d *Directories) find(columns []arrow.Array, row int) (*Directory, error) {
	if found := d.known[string(d.key)]; found != nil {
		return found, nil
	}
	var name []byte
	for i, c := range columns {
		if i > 0 {
			name = append(name, '/')
		}
		begin := len(name)
		name = append(appendEscaped(name, d.by[i]), '=')
		if c.IsNull(row) || c.ValueStr(row) == "" {
			name = append(name, nullDirectory...)
		} else if dates, ok := c.(*array.Date32); ok {
			var err error
			if name, err = Date(dates.Value(row)).AppendText(name); err != nil {
				return nil, fmt.Errorf("the column %s of By: %w", d.by[i], err)
			}
		} else {
			name = appendEscaped(name, c.ValueStr(row))
		}
		if n := len(name) - begin; n > maxName {
			return nil, fmt.Errorf("the column %s has a value that makes the name of its directory %d bytes long, more than %d: %.100q", d.by[i], n, maxName, name[begin:])
		}
	}
	if len(d.known) == maxCached {
		clear(d.known)
	}
	found := &Directory{Name: string(name), Hash: HashBytes(name)}
	d.known[string(d.key)] = found
	return found, nil
}

// appendEscaped percent-encodes the characters that Hive does not allow in names. It also encodes bytes that are not UTF-8, which would not
// survive in the JSON of _SUCCESS, and a dot at the beginning of a name, which would hide the directory.
func appendEscaped(dst []byte, s string) []byte {
	for i, r := range s {
		c := s[i]
		_, size := utf8.DecodeRuneInString(s[i:])
		hides := c == '.' && (len(dst) == 0 || dst[len(dst)-1] == '/')
		if c < ' ' || c == 0x7f || strings.IndexByte(`"#%'*/:=?\{[]^`, c) >= 0 || r == utf8.RuneError && size == 1 || hides {
			dst = fmt.Appendf(dst, "%%%02X", c)
		} else {
			dst = append(dst, s[i:i+size]...)
		}
	}
	return dst
}
