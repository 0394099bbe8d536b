package fold

import (
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"fletch/engine/internal/field"
	"fletch/internal/base/data/batch"
)

// KeySet is a grouping set. It has a bit for each key that it leaves out, in the order of grouping.keys from the lowest bit on.
type KeySet uint64

// Each grouping set is a stage of the job.
const maxSets, maxSetKeys = 64, 63

// grouping is the part of a summary that differs between its grouping sets.
type grouping struct {
	keys      []setKey
	groupings []uintptr // the offsets of the fields of agg.Grouping
	id        int64     // their value
	flags     []uintptr // of the result's Optionals around these fields and around the set's keys
}

// setKey is a key that a grouping set may leave out.
type setKey struct {
	into, of field.Pointer
	index    int       // in Summary.Key
	flags    []uintptr // of the Optionals around it in the result
}

// addSets combines each earlier grouping set with each of some more.
func (s *Summary) addSets(in, out field.Record, sets [][]Column) error {
	first := len(s.keys)
	kept := make([]KeySet, len(sets))
	for i, set := range sets {
		for _, c := range set {
			bit, err := s.addSetKey(in, out, c, first)
			if err != nil {
				return err
			}
			kept[i] |= 1 << bit
		}
		if earlier := slices.Index(kept[:i], kept[i]); earlier >= 0 {
			return fmt.Errorf("sets %d and %d have the same keys: leave out one of them", earlier+1, i+1)
		}
	}
	earlier, own := s.Sets, KeySet(1)<<len(s.keys)-KeySet(1)<<first
	if s.Sets = nil; earlier == nil {
		earlier = []KeySet{0}
	}
	if n := len(earlier) * len(sets); n > maxSets || len(s.keys) > maxSetKeys {
		return fmt.Errorf("there are %d grouping sets of %d keys: use at most %d sets of %d keys", n, len(s.keys), maxSets, maxSetKeys)
	}
	for _, e := range earlier {
		for _, k := range kept {
			s.Sets = append(s.Sets, e|own&^k)
		}
	}
	return nil
}

// addSetKey returns the number of a key. It adds the key unless that is among those from the number first on.
func (s *Summary) addSetKey(in, out field.Record, c Column, first int) (int, error) {
	if !c.Key {
		return 0, errors.New("it takes only agg.Key: put aggregates beside it")
	}
	if i := slices.IndexFunc(s.keys[first:], func(k setKey) bool { return k.into == c.Into && k.of == c.Of[0] }); i >= 0 {
		return first + i, nil
	}
	into, of, valid, err := s.place(in, out, c)
	if err == nil && valid != nil {
		err = errOptionalKey
	}
	s.keys = append(s.keys, setKey{c.Into, c.Of[0], len(s.Key), into.Valid})
	s.Key, s.OutKey = append(s.Key, of...), append(s.OutKey, into.KeyField)
	return len(s.keys) - 1, err
}

func (s *Summary) checkSets() error {
	if s.groupings != nil && s.Sets == nil {
		return errors.New("agg.Grouping needs agg.Rollup or agg.GroupingSets: add one, or remove the column")
	}
	return nil
}

// For returns the summary of one grouping set.
func (s *Summary) For(set KeySet) *Summary {
	one := *s
	one.Key, one.OutKey, one.Sets = s.Select(set, s.Key), s.Select(set, s.OutKey), nil
	for bit, k := range s.keys {
		if one.id = one.id<<1 | int64(set>>bit&1); one.id&1 == 0 {
			one.flags = slices.Concat(one.flags, k.flags)
		}
	}
	one.Signature += fmt.Sprintln("set", one.id, field.Signature(one.OutKey...))
	return &one
}

// Select takes a field for each key, and returns those of a grouping set.
func (s *Summary) Select(set KeySet, fields []batch.KeyField) []batch.KeyField {
	fields = slices.Clone(fields)
	for bit, k := range slices.Backward(s.keys) {
		if set>>bit&1 == 1 {
			fields = slices.Delete(fields, k.index, k.index+1)
		}
	}
	return fields
}

// Regroups reports whether the accumulators and distinct values of several keys may be merged, in any order, into that of a coarser key. States without a name
// depend on the order of the input, or are the job's own, which may change what they merge.
func (s *Summary) Regroups() bool {
	return !slices.ContainsFunc(s.States, func(p Placed) bool { return p.Add == nil && !p.Distinct || p.Name == "" || p.Custom })
}

func (g *grouping) finishSet(result unsafe.Pointer) {
	for _, offset := range g.groupings {
		*(*int64)(unsafe.Add(result, offset)) = g.id
	}
	for _, offset := range g.flags {
		*(*bool)(unsafe.Add(result, offset)) = true
	}
}
