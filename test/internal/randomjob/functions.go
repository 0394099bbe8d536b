package randomjob

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
	_ "time/tzdata" // for machines without zone files
)

// functions has the functions from which steps are built. Change and Reuse affect only what they do to memory: if each
// gets its own records, they return the same as without these habits.
type functions struct {
	Habits
	rows      int
	textBytes int
	step      int  // the index in the job
	gate      Gate // zero unless this step has the job's gate
}

// zones has a location with daylight saving time, one without a file, and UTC.
var zones = []*time.Location{mustLoad("Europe/Berlin"), time.FixedZone("Marquesas", -34200), time.UTC}

func mustLoad(name string) *time.Location {
	zone, err := time.LoadLocation(name)
	if err != nil {
		panic(err)
	}
	return zone
}

func (f functions) zone(n int64) *time.Location {
	if !f.Zones {
		return time.UTC
	}
	return zones[n%int64(len(zones))]
}

// name returns a name for an output or a checkpoint that no other step has.
func (f functions) name(kind string) string { return fmt.Sprint(kind, "-", f.step) }

func (f functions) groups() int64 { return int64(f.rows / groupSize) }

// records returns the records of the source.
func (f functions) records() []record {
	all := make([]record, f.rows)
	for i := range all {
		all[i] = f.record(int64(i))
	}
	return all
}

func (f functions) record(id int64) record {
	r := record{
		ID:    id,
		Group: mix(id) % f.groups(),
		Text:  bytes.Repeat(binary.AppendVarint(nil, mix(id))[:4], f.textBytes/4),
		List:  []int64{id % 7, id % 5, id % 3},
		Tags:  map[string]int64{},
		At:    time.Date(2026, time.January, 1, int(id%9000), 30, 0, 0, f.zone(id)),
	}
	for i, name := range tagNames {
		r.Tags[name] = id + int64(i)
	}
	if id%5 != 0 {
		r.Child = &child{[]int64{id, 1}}
	}
	return r
}

// own returns a record that the caller may change.
func (f functions) own(r record) record {
	if f.Change {
		return r
	}
	return r.clone()
}

// consume returns the hash of a record, which the caller must not use afterwards.
func (f functions) consume(r record) int64 {
	hash := r.hash()
	if f.Change {
		r.spoil()
	}
	return hash
}

// stamp returns the hash of a record, and changes it in place. It is for the functions of operators that pass their
// record on, so the change is part of the result, and no habit.
func stamp(r record) int64 {
	hash := r.hash()
	r.Text[0]++
	return hash
}

// changeBy changes each field but ID and Draw, depending on the record and on seen.
func (f functions) changeBy(r record, seen int64) record {
	r = f.own(r)
	r.Mark = mix(r.hash(), seen)
	r.Group = r.Mark % f.groups()
	r.Text[r.Mark%int64(len(r.Text))]++
	r.List = append(r.List, r.Mark%1000)
	slices.Sort(r.List)
	if len(r.List) > 6 {
		r.List = r.List[2:5]
	}
	r.Tags[tagNames[r.Mark%int64(len(tagNames))]]++
	if r.Child != nil {
		r.Child.Counts = append(r.Child.Counts[:0], r.Mark%100, mix(r.Child.Counts...)%100)
	}
	r.At = r.At.AddDate(0, 0, int(r.Mark%100))
	return r
}

func (f functions) change(r record) record { return f.changeBy(r, 0) }

// changeByDraw makes all that follows depend on the record's Draw.
func (f functions) changeByDraw(r record) record { return f.changeBy(r, r.Draw) }

// variant returns the nth of several records that are made from r.
func (f functions) variant(r record, n int64) record {
	r.ID = mix(r.ID, n)
	return f.change(r)
}

// oneIn returns a filter that keeps one record in n.
func (f functions) oneIn(n int64) func(record) bool {
	return func(r record) bool { return stamp(r)%n == 0 }
}

// pair is the result of a join.
func (f functions) pair(left, right record) record {
	left.ID = mix(left.ID, right.ID)
	return f.changeBy(left, f.consume(right))
}

// merge is associative and commutative, for records of one Group.
func (f functions) merge(a, b record) record {
	a = f.own(a)
	if b.ID < a.ID {
		a.ID = b.ID
		a.At = b.At
	}
	a.Mark += b.Mark
	subtle.XORBytes(a.Text, a.Text, b.Text)
	a.List = smallest(append(a.List, b.List...))
	for name, n := range b.Tags {
		a.Tags[name] += n
	}
	if a.Child != nil || b.Child != nil {
		a.Child = &child{smallest(slices.Concat(a.counts(), b.counts()))}
	}
	f.consume(b)
	return a
}

func smallest(list []int64) []int64 {
	slices.Sort(list)
	return list[:min(len(list), 4)]
}

// byGroup returns a key that is the same for the records of a Group.
func (f functions) byGroup(r record) key {
	stamp(r)
	day := time.Date(2026, time.March, int(r.Group%300), 0, 0, 0, 0, f.zone(r.Group))
	return key{Path: []int64{r.Group, 1, 2}, Day: day}
}

// emitter returns a function that passes records to emit. With Reuse, they all have the same memory.
func (f functions) emitter(emit func(record)) func(record) {
	if !f.Reuse {
		return emit
	}
	var buffer record
	return func(r record) {
		emit(r.copyInto(&buffer))
		buffer.spoil()
	}
}

// draw returns a number that is not negative. No two records get the same.
func (f functions) draw(r record) int64 {
	if f.Random {
		return rand.Int64()
	}
	return mix(r.ID, int64(f.step))
}

// tags returns the names of a record's tags, with Random in the order of the map.
func (f functions) tags(r record) iter.Seq[string] {
	if f.Random {
		return maps.Keys(r.Tags)
	}
	return slices.Values(tagNames[:])
}

// line is the record in an output.
func (f functions) line(r record) string {
	line := r.String()
	f.consume(r)
	return line
}
