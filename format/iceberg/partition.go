package iceberg

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"fletch/format/internal/table"
)

// firstPartitionID is that of the first field in a spec of version 1 that has no IDs.
const firstPartitionID = 1000

// spec is a partition spec.
type spec struct {
	id     int32
	fields []partitionField
	text   []byte // the fields as JSON
	// tests maps the tested columns to indices in fields. A column that has several transforms is in as many maps.
	tests []map[int32]int
}

type partitionField struct {
	id            int32
	name, spelled string // its own, and that of its transform
	transform
}

// spec returns the spec that has an ID.
func (s *scan) spec(id int32) (_ *spec, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.specs[id] == nil {
		i := slices.IndexFunc(s.Specs, func(p part) bool { return p.SpecID == id })
		if i < 0 {
			return nil, fmt.Errorf("it names partition spec %d, which the table lacks", id)
		}
		s.specs[id], err = s.parseSpec(s.Specs[i])
	}
	return s.specs[id], err
}

func (s *scan) parseSpec(p part) (*spec, error) {
	var declared array[struct {
		ID              *int32  `json:"field-id"`
		Source          *int32  `json:"source-id"`
		Sources         []int32 `json:"source-ids"`
		Name, Transform string
	}]
	if err := parsePart(p.Fields, &declared); err != nil || len(declared) > maxAvroTypes {
		return nil, damaged(fmt.Sprint("partition spec ", p.SpecID), cmp.Or(err, errors.New("it has too many fields")))
	}
	out := &spec{id: p.SpecID, text: p.Fields}
	for i, d := range declared {
		if len(d.Sources) == 0 && d.Source != nil {
			d.Sources = []int32{*d.Source}
		}
		source := new(table.Field)
		if len(d.Sources) == 1 {
			if path, err := s.schema.path(d.Sources[0]); err != nil {
				return nil, err
			} else if path != nil {
				source = path[len(path)-1]
			}
		}
		out.fields = append(out.fields, partitionField{*cmp.Or(d.ID, new(int32(firstPartitionID+i))), d.Name, d.Transform, parseTransform(d.Transform, source)})
		if slices.Contains(s.Tested, source) && out.fields[i].kind >= identity {
			out.addTest(source.ID, i)
		}
	}
	return out, nil
}

func (s *spec) addTest(column int32, field int) {
	for _, test := range s.tests {
		if _, taken := test[column]; !taken {
			test[column] = field
			return
		}
	}
	s.tests = append(s.tests, map[int32]int{column: field})
}

func (s *spec) unpartitioned() bool {
	return !slices.ContainsFunc(s.fields, func(f partitionField) bool { return f.kind != void })
}

// boundsMayMatch reports whether rows may match, given the bounds of each partition field.
func (s *spec) boundsMayMatch(scan *table.Scan, bounds func(field int) table.Bounds) bool {
	return !slices.ContainsFunc(s.tests, func(test map[int32]int) bool {
		return !scan.MayMatch(func(column *table.Field) table.Bounds {
			if i, ok := test[column.ID]; ok {
				return s.fields[i].invert(bounds(i))
			}
			return table.Bounds{}
		})
	})
}

// summariesMayMatch does not conclude from missing bounds that all values are null: they may be NaN, or the writer may omit bounds.
func (s *spec) summariesMayMatch(scan *table.Scan, summaries []fieldSummary) bool {
	return len(summaries) != len(s.fields) || s.boundsMayMatch(scan, func(i int) (b table.Bounds) {
		if f := summaries[i]; f.Lower != nil && f.Upper != nil {
			b = table.Bounds{Min: *f.Lower, Max: *f.Upper, NoNulls: f.Nulls != nil && !*f.Nulls}
		}
		if f := s.fields[i]; f.kind == identity {
			b.Min, b.Max = safeBounds(f.source, b.Min, b.Max)
		}
		return b
	})
}

// partition is the partition of the current entry of a manifest.
type partition struct {
	*spec
	places []int         // of each field in the manifest's tuples; a void one may have -1
	values []table.Value // of each field, promoted to its present type
}

// newPartition takes the field IDs of a manifest's tuples.
func newPartition(s *spec, ids []string) (partition, error) {
	p := partition{spec: s, values: make([]table.Value, len(s.fields))}
	for i, f := range s.fields {
		place := slices.Index(ids, fmt.Sprint(f.id))
		if place < 0 && len(ids) == len(s.fields) && ids[i] == "" {
			place = i
		}
		if p.places = append(p.places, place); place < 0 && f.kind != void {
			return p, fmt.Errorf("it lacks the partition field %d", f.id)
		}
	}
	return p, nil
}

func (p *partition) set(tuple []any) (err error) {
	for i, f := range p.fields {
		if f.kind == void {
			continue
		}
		if p.places[i] >= len(tuple) {
			return errors.New("an entry has no partition")
		}
		if p.values[i], err = f.value(tuple[p.places[i]]); err != nil {
			return err
		}
	}
	return nil
}

// value encodes an Avro value, so that it is the same before and after a promotion. Unless it has the type of its source, a number has 8 bytes.
func (f *partitionField) value(decoded any) (v table.Value, _ error) {
	typed := f.kind == identity || f.kind == truncate
	switch d := decoded.(type) {
	case nil:
		return nil, nil
	case bool:
		return binary.Append(nil, binary.LittleEndian, d)
	case int32:
		if !typed {
			return f.value(int64(d))
		}
		v = binary.LittleEndian.AppendUint32(nil, uint32(d))
	case int64:
		v = binary.LittleEndian.AppendUint64(nil, uint64(d))
	case float32:
		return f.value(float64(d))
	case float64:
		if math.IsNaN(d) {
			d = math.NaN()
		}
		return f.source.Float(d), nil
	case string:
		if typed && f.source.Kind != table.String && len(d) != 16 { // some writers spell out a UUID
			return f.source.Parse(d)
		}
		v = append(table.Value{}, d...)
	case []byte:
		v = append(table.Value{}, d...)
	default:
		return nil, fmt.Errorf("partition field %d is not of a primitive type", f.id)
	}
	if typed || f.source.Kind == table.Decimal && f.kind == unknown {
		v = promote(f.source, v)
	}
	return v, nil
}

func (p *partition) mayMatch(scan *table.Scan) bool {
	return p.boundsMayMatch(scan, func(i int) table.Bounds { return table.Exactly(p.values[i]) })
}

func (p *partition) constants() (constants []table.Constant) {
	for i, f := range p.fields {
		if f.kind == identity {
			constants = append(constants, table.Constant{ID: f.source.ID, Value: p.values[i]})
		}
	}
	return constants
}

// key returns a text that is the same for equal partitions of one spec. It is not empty.
func (p *partition) key() string {
	return string(table.AppendKey(binary.AppendVarint(nil, int64(p.id)), p.values))
}
