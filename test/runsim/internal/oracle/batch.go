package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Stamp says who has computed a row. Jobs append it to the row's note. It is zero in a history without repairs.
type Stamp struct {
	Code  int // the version of the code before the job's checkpoint
	Batch int // from 1
}

// Batch is the rows that one try computes for one run. That may be an earlier run, which the try completes.
type Batch struct {
	// Run is the run's name, or else its time, as --id takes it.
	Run string

	try      *Try
	number   int
	repair   Repair
	ownTime  bool         // no earlier try had its job.Submitted
	computed tick         // when its last row was; zero if it has none
	kept     map[Row]bool // false for the rows that its code has dropped

	// By output:
	landed, reported map[string]bool
	barred           map[string]string // why it must not land any more
	found            map[string][]Row  // the reported rows that were there when it landed
}

// Declare records that the command declares its job with some time. The first run that has a time keeps it.
func (t *Try) Declare(submitted time.Time) *Batch {
	m, id := t.model, submitted.UTC().Format("20060102T150405.000000Z")
	if m.owners[id] == nil {
		m.owners[id] = t
	}
	b := &Batch{
		Run:      cmp.Or(m.owners[id].Name, id),
		try:      t,
		number:   len(m.batches) + 1,
		ownTime:  m.owners[id] == t,
		kept:     map[Row]bool{},
		landed:   map[string]bool{},
		reported: map[string]bool{},
		barred:   map[string]string{},
		found:    map[string][]Row{},
	}
	if b.Run == t.Name {
		b.repair = t.Repair
	}
	m.batches = append(m.batches, b)
	return b
}

// WithCode returns a row with the first half of a stamp.
func WithCode(r Row, code int) Row {
	r.Note += fmt.Sprint(";code ", code)
	return r
}

// Add records that the code keeps or drops a row from WithCode. It returns the row with the whole stamp.
func (b *Batch) Add(r Row, kept bool) Row {
	r.Note += fmt.Sprint(" batch ", b.number)
	b.kept[unstamp(Stored{Row: r}).Row], b.computed = kept, b.try.model.tick()
	return r
}

// Unstamp moves the stamps of some rows out of their notes.
func Unstamp(rows []Stored) []Stored {
	for i, r := range rows {
		rows[i] = unstamp(r)
	}
	return rows
}

func unstamp(r Stored) Stored {
	parts, plain := strings.Split(r.Note, ";"), r
	plain.Note = parts[0]
	for _, text := range parts[1:] {
		plain.Upstream = plain.Stamp
		if _, err := fmt.Sscanf(text, "code %d batch %d", &plain.Stamp.Code, &plain.Stamp.Batch); err != nil {
			return r // which no source has
		}
	}
	return plain
}

func (b *Batch) String() string {
	return fmt.Sprintf("batch %d (%s %s)", b.number, cmp.Or(b.repair, "run"), b.Run)
}

func (b *Batch) rows() []Row { return slices.SortedFunc(maps.Keys(b.kept), compareRows) }

// hasRead reports whether the batch has kept or dropped any version of a record.
func (b *Batch) hasRead(r Row) bool {
	return slices.ContainsFunc(b.rows(), func(read Row) bool { return read.ID == r.ID })
}

// batchesIn returns the batches of which a place has rows, the oldest first.
func (m *Model) batchesIn(name string) []*Batch {
	return m.batchesOf(slices.Collect(maps.Values(m.place(name).stored)))
}

func (m *Model) batchesOf(rows []Stored) []*Batch {
	return filter(m.batches, func(b *Batch) bool {
		return slices.ContainsFunc(rows, func(r Stored) bool { return r.Stamp.Batch == b.number })
	})
}

// HasRun reports whether an output has rows of a run.
func (m *Model) HasRun(output, run string) bool {
	return slices.ContainsFunc(m.batchesIn(output), func(b *Batch) bool { return b.Run == run })
}

// hadOtherOutputs reports whether any try of a run had other outputs than some.
func (m *Model) hadOtherOutputs(run string, outputs []string) bool {
	return slices.ContainsFunc(m.batches, func(b *Batch) bool {
		return b.Run == run && !slices.Equal(b.try.Outputs, outputs)
	})
}

// setBatches is the part of Set that concerns stamps.
func (m *Model) setBatches(name string) {
	p := m.place(name)
	p.dropped = map[Row]bool{}
	for _, b := range m.batchesIn(name) {
		b.landed[name] = true
		delete(p.repaired, b.number)
		for r, kept := range b.kept {
			p.dropped[r] = p.dropped[r] || !kept
		}
	}
}

func filter[T any](items []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keeps(item) })
}

func without(batches, others []*Batch) []*Batch {
	return filter(batches, func(b *Batch) bool { return !slices.Contains(others, b) })
}
