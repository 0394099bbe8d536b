package fold

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/rowhash"
)

// Summary is all columns of a result, with one accumulator for all their states.
type Summary struct {
	// Key and OutKey are the fields of the key in the input and in the result.
	Key, OutKey []batch.KeyField
	Acc         reflect.Type
	States      []Placed
	// Signature says which aggregate of which fields each column is.
	Signature string
	// Conditions are those of agg.If. The states expect the result of each in a bool after the record, which they treat as the flag of an Optional.
	Conditions []Condition
	// Sets are the grouping sets; nil if there are none.
	Sets []KeySet

	columns     []placedColumn
	set         []field.Place // the fields of the result that have a column
	needsValues bool          // see Column.Bounded
	grouping
}

// Condition is a function of a field. It counts as false unless the field's Valid flags are set.
type Condition struct {
	field.Place
	Test func(field unsafe.Pointer) bool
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
	if err := cmp.Or(s.addAll(in, out, columns, nil), s.checkSets()); err != nil {
		return nil, err
	}
	if name := out.Unset(s.set); name != "" {
		return nil, fmt.Errorf("no column sets the field %s of %v: add one, or remove the field "+
			"(for a column of only some records, use agg.If: an if statement here sees only placeholders)", name, out.Type)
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

// addAll adds columns that take only the records in which the flags at some offsets are set.
func (s *Summary) addAll(in, out field.Record, columns []Column, flags []uintptr) error {
	for i, c := range columns {
		var err error
		switch {
		case c.Err != nil:
			err = c.Err
		case flags != nil && (c.Key || c.Grouping || c.Sets != nil):
			err = errors.New("only an aggregate can have a condition: move the column out of agg.If")
		case c.If != nil:
			err = s.addIf(in, out, c, flags)
		case c.Sets != nil:
			err = s.addSets(in, out, c.Sets)
		default:
			err = s.add(in, out, c, flags)
		}
		if err != nil {
			return fmt.Errorf("column %d (%s): %w", i+1, cmp.Or(c.Name, "empty"), err)
		}
	}
	return nil
}

func (s *Summary) addIf(in, out field.Record, c Column, flags []uintptr) error {
	of, err := in.Find(c.Of[0])
	if err != nil {
		return err
	}
	of.Valid = append(of.Valid, flags...)
	own := in.Type.Size() + uintptr(len(s.Conditions))
	s.Conditions = append(s.Conditions, Condition{of, c.If})
	s.Signature += fmt.Sprintln(c.Name, len(c.Then), field.Signature(of.KeyField))
	return s.addAll(in, out, c.Then, []uintptr{own})
}

// place finds the fields of a column, and reserves that of the result.
func (s *Summary) place(in, out field.Record, c Column) (into field.Place, of []batch.KeyField, valid []uintptr, err error) {
	switch {
	case c.Into.Type == nil:
		return into, nil, nil, errors.New("it is the zero value: use the functions of package agg")
	case in.Has(c.Into):
		return into, nil, nil, errors.New("its first argument is a field of the input, but has to be one of the result")
	}
	if into, err = out.Find(c.Into); err != nil {
		return into, nil, nil, err
	}
	for _, p := range c.Of {
		place, err := in.Find(p)
		if err != nil {
			return into, nil, nil, err
		}
		of, valid = append(of, place.KeyField), append(valid, place.Valid...)
	}
	if slices.ContainsFunc(s.set, func(p field.Place) bool { return p.Overlaps(into.KeyField) }) {
		return into, nil, nil, errors.New("an earlier column sets the same field of the result")
	}
	s.set = append(s.set, into)
	s.Signature += fmt.Sprintln(c.Name, c.Parameter, field.Signature(into.KeyField), field.Signature(of...))
	return into, of, valid, nil
}

var errOptionalKey = errors.New("a key can't be the value inside an Optional: name the Optional itself, in both records")

// add adds a column that sets a field.
func (s *Summary) add(in, out field.Record, c Column, flags []uintptr) error {
	into, of, valid, err := s.place(in, out, c)
	switch {
	case err != nil:
		return err
	case c.Key && (valid != nil || into.Valid != nil):
		return errOptionalKey
	case c.Key:
		s.Key, s.OutKey = append(s.Key, of...), append(s.OutKey, into.KeyField)
		return nil
	case c.Grouping:
		s.groupings, s.flags = append(s.groupings, into.Offset), append(s.flags, into.Valid...)
		return nil
	case c.NeedsOptional && valid == nil:
		return errors.New("it would count every record: name the value inside an Optional, such as &rec.Field.Value")
	}
	valid, s.needsValues = append(valid, flags...), s.needsValues || !c.Bounded
	states := c.States
	placed := placedColumn{finish: c.Finish, into: into, counted: into.Valid != nil && (states[0].Add != nil || states[0].Distinct)}
	if placed.counted {
		states = append(slices.Clip(states), Count)
	}
	for _, state := range states {
		placed.states = append(placed.states, s.share(Placed{State: state, Of: of, Valid: valid}))
	}
	s.columns = append(s.columns, placed)
	return nil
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
	reads := []rowhash.Field{}
	for i, p := range s.States {
		if p.Add == nil {
			continue
		}
		grows += p.Grows
		reads = append(reads, p.Reads()...)
		var of []uintptr
		for _, f := range p.Of {
			of = append(of, f.Offset)
		}
		add := func(f aggregate.Folding) { p.Add(f.Fields(p.At, 0), of) }
		if p.Custom && s.sharesInput(i) {
			add = p.addCopies()
		}
		if p.Valid == nil {
			all = append(all, add)
		} else {
			all = append(all, func(f aggregate.Folding) { Present(f, p.Valid, add) })
		}
	}
	counts := len(s.States) == 1 && s.States[0].Name == Count.Name && s.States[0].Valid == nil
	addAll := func(f aggregate.Folding) {
		for _, add := range all {
			add(f)
		}
	}
	return aggregate.Fold{
		Add: addAll, Merge: s.Merge, Counts: counts, Grows: grows, Borrows: s.borrows(), AddCount: s.addCount(),
		Reads: reads,
	}
}

// sharesInput reports whether the key or another state uses slices, maps or pointers of a state's field.
func (s *Summary) sharesInput(state int) bool {
	of := s.States[state].Of[0]
	others := slices.Clone(s.Key)
	for i, p := range s.States {
		if i != state {
			others = append(others, p.Of...)
		}
	}
	return slices.ContainsFunc(others, func(f batch.KeyField) bool {
		return f.Overlaps(of) && clone.Of(f.Type) != nil && clone.Of(of.Type) != nil
	})
}

// addCopies returns the fold of records that gives the state copies of its field.
func (p Placed) addCopies() aggregate.Folder {
	of := p.Of[0]
	typ, deep := layout.Of(of.Type), clone.Of(of.Type)
	return func(f aggregate.Folding) {
		values := f.Fields(p.At, of.Offset)
		p.Add(values.Copies(typ, deep), []uintptr{0})
	}
}

// addCount returns aggregate.Fold.AddCount, or nil if a column needs more than the number of records and the bounds of exact values.
func (s *Summary) addCount() func(acc unsafe.Pointer, records int64) {
	if s.needsValues {
		return nil
	}
	return func(acc unsafe.Pointer, records int64) {
		for _, p := range s.States {
			if p.Name == Count.Name && p.Valid == nil { // other counts only tell whether there is a value
				*(*int64)(unsafe.Add(acc, p.At)) += records
			}
		}
	}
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
	s.finishSet(result)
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
