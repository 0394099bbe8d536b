package connectortest

import (
	"context"
	"slices"
	"unicode/utf8"

	"fletch/connector"
)

func positionRules[T, S any]() []rule[*sourceJob[T, S]] {
	type job = sourceJob[T, S]
	return []rule[*job]{
		{"repeated PlanRange", "A range has the same records whenever and wherever it is planned. Put all that selects them into the positions, " +
			"and stop at to, not at the present end.", (*job).repeatedRange},
		{"consecutive ranges", "Each record is in exactly one of the ranges of consecutive runs. Start at from, and let a position mean the same " +
			"at both ends of a range, such as the offset of the first record that is not consumed.", (*job).consecutiveRanges},
	}
}

const (
	maxPositionBytes = 64 << 10
	positionAdvice   = "return from if nothing is new, and otherwise up to 64 KiB of UTF-8 that differ from all earlier positions"
)

// positions returns from, and the positions of the runs that follow it until nothing is new. Advance runs in another process than PlanRange.
func (j *sourceJob[T, S]) positions(from string) []string {
	all, source := []string{from}, j.process()
	for {
		var to string
		j.must("Advance", j.together("Advance", func() (err error) { to, err = source.Advance(j.t.Context(), from); return err })[0])
		if to == from {
			return all
		}
		// A range may have no records, but most have one.
		if to == "" || len(to) > maxPositionBytes || !utf8.ValidString(to) || slices.Contains(all, to) || len(all) > len(j.subject.Records)+100 {
			j.failf("Advance has returned %.100q after %.100q, in call %d: %s", to, from, len(all), positionAdvice)
		}
		all, from = append(all, to), to
	}
}

func (j *sourceJob[T, S]) planRanges(positions []string) {
	var calls []planning[S]
	for i, to := range positions[1:] {
		calls = append(calls, func(ctx context.Context) ([]connector.Split[S], error) {
			return j.planner.PlanRange(ctx, positions[i], to)
		})
	}
	j.planWith("PlanRange", calls...)
}

func (j *sourceJob[T, S]) add() (added []T) {
	j.must("Add", j.together("Add", func() (err error) { added, err = j.subject.Add(); return err })[0])
	if len(added) == 0 {
		j.fatal("connectortest.Source.Add must add at least one record, and return it")
	}
	return added
}

func (j *sourceJob[T, S]) repeatedRange() {
	positions := j.positions("")
	for range 2 {
		j.planRanges(positions)
		j.add()
		j.readAll(j.reader)
		j.endPlan()
		j.planner = j.process()
	}
}

func (j *sourceJob[T, S]) consecutiveRanges() {
	from, want := "", j.subject.Records
	for i := range 3 {
		if i > 0 {
			want = j.add()
		}
		positions := j.positions(from)
		j.planRanges(positions)
		j.readExactly(j.reader, want)
		j.endPlan()
		from = positions[len(positions)-1]
	}
}
