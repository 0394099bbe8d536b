package table

import (
	"cmp"
	"encoding/json"
	"slices"

	"fletch/internal/base/plan"
)

// layout is what all tasks of a source need. It is plan.Found.Layout, as JSON.
type layout struct {
	Store   Store      `json:"store"`
	Schema  Schema     `json:"schema"` // only the columns that are read
	Deletes []*Deletes `json:"deletes,omitzero"`
	// Appended says that the files are those of the commits after a position.
	Appended bool `json:"appended,omitzero"`
}

// detail is what a task needs of a File. It is plan.FileRange.Detail, as JSON, which is empty for the zero value.
type detail struct {
	Constants []Constant   `json:"const,omitempty"`
	Vector    *Vector      `json:"vector,omitzero"`
	Location  string       `json:"location,omitzero"` // if position deletes need it, and it is not the range's path
	Sequence  int64        `json:"seq,omitzero"`
	Positions []DeleteFile `json:"positions,omitempty"`
	Shared    []int        `json:"shared,omitempty"` // indices in layout.Deletes
}

// add returns the ranges of files, and adds their shared deletes to the layout. Neither depends on the order in which the format has found them.
func (l *layout) add(files []File) ([]plan.FileRange, error) {
	slices.SortFunc(files, func(a, b File) int {
		return cmp.Or(cmp.Compare(a.Location, b.Location), cmp.Compare(a.Sequence, b.Sequence))
	})
	e := encoder{layout: l, fields: map[int32]*Field{}, numbers: map[*Deletes]int{}}
	e.need(l.Schema.Fields)
	ranges := make([]plan.FileRange, len(files))
	for i := range files {
		r, err := l.Store.File(files[i].Location, files[i].Size)
		if err == nil {
			r.Detail, err = e.detail(&files[i], r.Path)
		}
		if ranges[i] = r; err != nil {
			return nil, err
		}
	}
	return ranges, nil
}

// encoder encodes the details of files.
type encoder struct {
	*layout
	fields  map[int32]*Field // whose constants are needed
	numbers map[*Deletes]int
}

func (e *encoder) need(fields []*Field) {
	for _, f := range fields {
		if e.fields[f.ID] = f; f.Kind == Struct {
			e.need(f.Fields)
		}
	}
}

func (e *encoder) detail(f *File, path string) (string, error) {
	d, positions := detail{Vector: f.Vector, Positions: sorted(f.Positions)}, len(f.Positions) > 0
	for _, deletes := range f.Shared {
		number, err := e.number(deletes)
		if err != nil {
			return "", err
		}
		d.Shared, positions = append(d.Shared, number), positions || deletes.Keys == nil
	}
	if positions && f.Location != path {
		d.Location = f.Location
	}
	if positions || d.Shared != nil {
		d.Sequence = f.Sequence
	}
	for _, c := range f.Constants {
		if field := e.fields[c.ID]; field != nil && field.Kind != Null {
			if d.Constants = append(d.Constants, c); !field.Fits(c.Value) {
				return "", Errorf("the partition value of the file %.200q does not fit column %q: the metadata is damaged", path, field.Name)
			}
		}
	}
	text, err := json.Marshal(d)
	if string(text) == "{}" {
		return "", nil
	}
	return string(text), err
}

// number returns the index of deletes in the layout, to which it adds them the first time.
func (e *encoder) number(d *Deletes) (int, error) {
	if number, known := e.numbers[d]; known {
		return number, nil
	}
	e.numbers[d], e.Deletes = len(e.Deletes), append(e.Deletes, &Deletes{d.Keys, sorted(d.Files)})
	e.need(d.Keys)
	if err := CheckFields(d.Keys, 1); err != nil {
		return 0, err
	}
	_, _, err := keyColumns(d.Keys)
	return e.numbers[d], err
}

func sorted(files []DeleteFile) []DeleteFile {
	return slices.SortedFunc(slices.Values(files), func(a, b DeleteFile) int {
		return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.Location, b.Location))
	})
}

func detailOf(in plan.FileRange) (d detail, err error) {
	if in.Detail != "" {
		err = json.Unmarshal([]byte(in.Detail), &d)
	}
	d.Location = cmp.Or(d.Location, in.Path)
	return d, err
}
