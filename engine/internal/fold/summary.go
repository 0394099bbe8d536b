package fold

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/aggregate"
)

// Summary is all columns of a result, with one accumulator for all their states.
type Summary struct {
	// Key and OutKey are the fields of the key in the input and in the result.
	Key, OutKey []batch.KeyField
	Acc         reflect.Type
	States      []Placed
	// Signature says which aggregate of which fields each column is.
	Signature string
	columns   []placedColumn
}

// Placed is a state with its place in the accumulator and the places of its input.
type Placed struct {
	State
	At    uintptr
	Of    []batch.KeyField
	Valid []uintptr // see field.Place
}

type placedColumn struct {
	finish func(into, acc unsafe.Pointer, states []uintptr) bool
	into   field.Place
	// states are numbers in Summary.States until the accumulator's type is known, and then offsets.
	states  []uintptr
	counted bool // the last state counts the values, without which the result is absent
}

// NewSummary places columns whose fields are those of two records. The error says what is wrong with them.
func NewSummary(in, out field.Record, columns []Column) (*Summary, error) {
	if len(columns) == 0 {
		return nil, errors.New("there are no columns: return some, such as agg.Count")
	}
	s := new(Summary)
	var set []field.Place
	for i, c := range columns {
		into, err := s.add(in, out, c)
		if err == nil && slices.ContainsFunc(set, func(p field.Place) bool {
			return p.Offset-into.Offset < into.Type.Size() || into.Offset-p.Offset < p.Type.Size()
		}) {
			err = errors.New("an earlier column sets the same field of the result")
		}
		if err != nil {
			return nil, fmt.Errorf("column %d (%s): %w", i+1, cmp.Or(c.Name, "empty"), err)
		}
		set = append(set, into)
	}
	if name := out.Unset(set); name != "" {
		return nil, fmt.Errorf("no column sets the field %s of %v: add one, or remove the field", name, out.Type)
	}
	types := make([]reflect.Type, len(s.States))
	for i := range s.States {
		types[i] = s.States[i].Type
	}
	s.Acc = StructOf(types...)
	for i := range s.States {
		s.States[i].At = s.Acc.Field(i).Offset
	}
	for _, c := range s.columns {
		for i, number := range c.states {
			c.states[i] = s.States[number].At
		}
	}
	return s, nil
}

// StructOf returns a struct with fields of the given types.
func StructOf(types ...reflect.Type) reflect.Type {
	fields := make([]reflect.StructField, len(types))
	for i, t := range types {
		fields[i] = reflect.StructField{Name: fmt.Sprint("F", i), Type: t}
	}
	return reflect.StructOf(fields)
}

// add adds a column, and returns the field that it sets.
func (s *Summary) add(in, out field.Record, c Column) (into field.Place, err error) {
	switch {
	case c.Err != nil:
		return into, c.Err
	case c.Into.Type == nil:
		return into, errors.New("it is the zero value: use the functions of package agg")
	case in.Has(c.Into):
		return into, errors.New("its first argument is a field of the input, but has to be one of the result")
	}
	if into, err = out.Find(c.Into); err != nil {
		return into, err
	}
	var of []batch.KeyField
	var valid []uintptr
	for _, p := range c.Of {
		place, err := in.Find(p)
		if err != nil {
			return into, err
		}
		of, valid = append(of, place.KeyField), append(valid, place.Valid...)
	}
	s.Signature += fmt.Sprintln(c.Name, c.Parameter, field.Signature(into.KeyField), field.Signature(of...))
	if c.Key {
		if valid != nil || into.Valid != nil {
			return into, errors.New("a key can't be the value inside an Optional: name the Optional itself, in both records")
		}
		s.Key, s.OutKey = append(s.Key, of...), append(s.OutKey, into.KeyField)
		return into, nil
	}
	if c.NeedsOptional && valid == nil {
		return into, errors.New("it would count every record: name the value inside an Optional, such as &rec.Field.Value")
	}
	states := c.States
	placed := placedColumn{finish: c.Finish, into: into, counted: into.Valid != nil && (states[0].Add != nil || states[0].Distinct)}
	if placed.counted {
		states = append(slices.Clip(states), Count)
	}
	for _, state := range states {
		placed.states = append(placed.states, s.share(Placed{State: state, Of: of, Valid: valid}))
	}
	s.columns = append(s.columns, placed)
	return into, nil
}

// share returns the number of a state, which it adds unless there is an equal one.
func (s *Summary) share(p Placed) uintptr {
	if p.Name == Count.Name {
		p.Of = nil
	}
	i := slices.IndexFunc(s.States, func(o Placed) bool {
		return p.Name != "" && o.Name == p.Name && slices.Equal(o.Of, p.Of) && slices.Equal(o.Valid, p.Valid)
	})
	if i < 0 {
		i, s.States = len(s.States), append(s.States, p)
	}
	return uintptr(i)
}

// Exact reports whether the results are the same for any order and grouping of the records.
func (s *Summary) Exact() bool {
	return !slices.ContainsFunc(s.States, func(p Placed) bool { return !p.Exact })
}

// Fold returns the fold of records. It runs one loop for each state over a vector, and leaves out those that need all values at once.
func (s *Summary) Fold() aggregate.Fold {
	var all []aggregate.Folder
	var grows int64
	for _, p := range s.States {
		if p.Add == nil {
			continue
		}
		grows += p.Grows
		var of []uintptr
		for _, f := range p.Of {
			of = append(of, f.Offset)
		}
		add := func(f aggregate.Folding) { p.Add(f.Fields(p.At, 0), of) }
		if p.Valid == nil {
			all = append(all, add)
		} else {
			all = append(all, func(f aggregate.Folding) { Present(f, p.Valid, add) })
		}
	}
	counts := len(s.States) == 1 && s.States[0].Name == Count.Name && s.States[0].Valid == nil
	return aggregate.Fold{Merge: s.Merge, Counts: counts, Grows: grows, Add: func(f aggregate.Folding) {
		for _, add := range all {
			add(f)
		}
	}}
}

// Custom returns the fold of the states that the job supplies, or nil if there are none. The rounding errors of the others could be taken
// for a mistake, or hide one.
func (s *Summary) Custom() *aggregate.Fold {
	custom := Summary{States: slices.DeleteFunc(slices.Clone(s.States), func(p Placed) bool { return !p.Custom })}
	if len(custom.States) == 0 {
		return nil
	}
	return new(custom.Fold())
}

// Merge merges accumulators.
func (s *Summary) Merge(f aggregate.Folding) {
	for i := range s.States {
		p := &s.States[i]
		p.Merge(f.Fields(p.At, p.At))
	}
}

// Finish stores the results of an accumulator.
func (s *Summary) Finish(result, acc unsafe.Pointer) {
	for i := range s.columns {
		c := &s.columns[i]
		if c.counted && *(*int64)(unsafe.Add(acc, c.states[len(c.states)-1])) == 0 {
			continue
		}
		ok := c.finish(unsafe.Add(result, c.into.Offset), acc, c.states)
		for _, offset := range c.into.Valid {
			valid := (*bool)(unsafe.Add(result, offset))
			*valid = *valid || ok
		}
		if !ok && c.into.Valid != nil { // an absent value is zero, as it is after a shuffle
			reflect.NewAt(c.into.Type, unsafe.Add(result, c.into.Offset)).Elem().SetZero()
		}
	}
}
