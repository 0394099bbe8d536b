package connectortest

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"fletch/connector"
	"fletch/fault"
)

// stateKey is the key that most rules use.
const stateKey = "Connector_test.0-state"

func change(old, next string) connector.Change {
	return connector.Change{Key: stateKey, Old: []byte(old), New: []byte(next)}
}

func (j *sinkJob[T, R]) load(key string) (value []byte) {
	j.do("Load", func(ctx context.Context, s connector.Sink[T, R]) (err error) {
		value, err = s.Load(ctx, key)
		return err
	})
	return value
}

func (j *sinkJob[T, R]) save(c connector.Change) step[T, R] {
	return func(ctx context.Context, s connector.Sink[T, R]) error { return s.Save(ctx, c) }
}

func (j *sinkJob[T, R]) commitWith(c connector.Change) step[T, R] {
	return func(ctx context.Context, s connector.Sink[T, R]) error {
		receipts, err := stored(j.receipts)
		if err != nil {
			return err
		}
		return s.CommitWith(ctx, j.id, receipts, c)
	}
}

// commitAndRecord commits as the engine does. It adds the job's id to the stored value, which then says that the commit has happened.
func (j *sinkJob[T, R]) commitAndRecord(ctx context.Context, s connector.Sink[T, R]) (err error) {
	for range 3 {
		old, failed := s.Load(ctx, stateKey)
		if failed != nil || bytes.Contains(old, []byte(j.id)) {
			return failed
		}
		if err = j.commitWith(change(string(old), string(old)+j.id))(ctx, s); !errors.Is(err, connector.ErrConflict) {
			break
		}
	}
	return err
}

// agree checks that the only job of a destination has committed both its records and its value, or neither.
func (j *sinkJob[T, R]) agree(when string) {
	switch {
	case !j.stateful:
	case bytes.Contains(j.load(stateKey), []byte(j.id)):
		j.expect(when+", which has stored the new value", bagOf(j.tasks...))
	default:
		j.expect(when+", which has not stored the new value", bag{})
	}
}

// holds checks that a key has one of the allowed values.
func (j *sinkJob[T, R]) holds(when, key string, allowed ...string) {
	if got := string(j.load(key)); !slices.Contains(allowed, got) {
		j.failf("Load(%q) returns %.40q (%d bytes) %s, and not %.40q (%d bytes)", key, got, len(got), when, allowed[0], len(allowed[0]))
	}
}

// reports checks the result of Contents, if the sink has that function and can tell.
func (j *sinkJob[T, R]) reports(when string, want connector.Contents, name string) {
	got := connector.UnknownContents
	j.do("Contents", func(ctx context.Context, s connector.Sink[T, R]) (err error) {
		if s.Contents != nil {
			got, err = s.Contents(ctx)
		}
		return err
	})
	if got != want && got != connector.UnknownContents {
		j.failf("Contents does not return %s %s", name, when)
	}
}

// set makes a change that must succeed.
func (j *sinkJob[T, R]) set(c connector.Change) {
	j.do("Save", j.save(c))
	j.holds("after Save", c.Key, string(c.New))
}

// refuses performs a step that must return a certain error, and change nothing.
func (j *sinkJob[T, R]) refuses(what string, s step[T, R], want error, name string) {
	before := j.load(stateKey)
	j.unchanged(what, func() {
		if err := j.call(j.t.Context(), what, s)[0]; !errors.Is(err, want) {
			j.failf("%s has returned %v, and not %s", what, err, name)
		}
	})
	j.holds("after "+what, stateKey, string(before))
}

func (j *sinkJob[T, R]) conflicts(what string, s step[T, R]) {
	j.refuses(what, s, connector.ErrConflict, "ErrConflict")
}

// race performs steps at once, each of which replaces the same value by its own. It returns the index of the one that has done so.
func (j *sinkJob[T, R]) race(what string, values []string, steps ...step[T, R]) (winner int) {
	errs := j.call(j.t.Context(), what, steps...)
	unknown := make([]bool, len(errs))
	for i, err := range errs {
		if err == nil || errors.Is(err, connector.ErrConflict) {
			continue
		}
		if fault.ClassOf(err) != fault.Permanent { // they may get in each other's way
			unknown[i], errs[i] = true, j.call(j.t.Context(), what, steps[i])[0]
		}
		if !errors.Is(errs[i], connector.ErrConflict) {
			j.must(what, errs[i])
		}
	}
	j.holds("after "+what, stateKey, values...)
	winner = slices.Index(values, string(j.load(stateKey)))
	for i, err := range errs {
		if i != winner && err == nil || i == winner && err != nil && !unknown[i] {
			j.failf("%s has returned %v for the value %q, although the stored value is %q", what, err, values[i], values[winner])
		}
	}
	return winner
}
