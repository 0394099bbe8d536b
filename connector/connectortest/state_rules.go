package connectortest

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"fletch/connector"
	"fletch/fault"
	"fletch/local"
)

func stateRules[T, R any]() []rule[*sinkJob[T, R]] {
	type job = sinkJob[T, R]
	stateful := func(try func(*job)) func(*job) { return func(j *job) { j.stateful = true; try(j) } }
	return []rule[*job]{
		{"Effect", "The engine decides by Effect whether a job may be repeated or have a position. Set it to what Commit does: Appends, Upserts " +
			"or Replaces.", (*job).effect},
		{"Load without a value", "Load returns no value and no error for a key without a value, also before any Begin or Save. Treat a missing " +
			"table or file as empty, and give each destination its own keys.", func(j *job) { j.holds("in a new destination", stateKey, ""); j.clean() }},
		{"Save", "Save creates, replaces and deletes a value, for all processes, and needs no Begin. Store it in the destination, apart from the " +
			"records and from what is staged, and leave it out of Staged. An empty value means none.", (*job).saves},
		{"conflict in Save", "If the stored value is not Change.Old, Save changes nothing. Compare it first, also if one of the values is empty or " +
			"the new value is stored already, and return ErrConflict.", (*job).conflictInSave},
		{"keys", "Each key has its own value. Keys have up to 200 bytes, and their case matters: store the whole key, or a hash of it.", (*job).keys},
		{"values", "A value is any bytes, up to 128 MiB. Store it as binary data, in pieces if need be.", (*job).values},
		{"concurrent Save", "Exactly one of several changes of the same value succeeds. Compare and write in one atomic action, also if the key " +
			"has no value yet: use a lock, a unique key or a conditional write.", (*job).concurrentSave},
		{"crash in Save", "An interrupted Save leaves the old value or the new one. Replace it in one atomic action, and return ErrConflict or a " +
			"Permanent error only if that has not happened.", (*job).crashInSave},
		{"values outlast jobs", "Only Save and CommitWith change a value. Keep the values apart from what Cleanup removes and from what Commit " +
			"replaces.", (*job).lastingValues},
		{"CommitWith", "CommitWith makes the records of the receipts visible, and stores the new value. Let it share its code with Commit and Save.",
			stateful((*job).losers)},
		{"CommitWith without records", "CommitWith stores the new value even if the receipts have no records. Don't return early.",
			stateful(func(j *job) { j.tasks = [][]T{nil}; j.stage(); j.finish(); j.holds("after CommitWith", stateKey, j.id) })},
		{"conflict in CommitWith", "After a conflict, CommitWith has changed nothing, and is called again with another change. Compare the value " +
			"before you commit, leave no marker, and keep the staged records.", (*job).conflictInCommit},
		{"CommitWith of two jobs", "Of two jobs that change the same value, exactly one commits. Compare the value in the atomic action that commits " +
			"the records, and lock the key even if it has no value yet.", func(j *job) { j.racingJobs("") }},
		{"CommitWith of two later jobs", "Of two jobs that change the same value, exactly one commits. Lock the value when you read it, or write it " +
			"only on condition that it is unchanged.", func(j *job) { j.set(change("", "old")); j.racingJobs("old") }},
		{"missing staged data", "If any receipt's staged data is missing, Commit and CommitWith change neither the records nor the value. Check all " +
			"receipts in the same atomic action, and return ErrNotStaged, so that a later run computes the records again.", (*job).missingData},
		{"crash in CommitWith", "An interrupted CommitWith has committed both the records and the value, or neither. Change them in one " +
			"transaction, or let one atomic write refer to both.", stateful((*job).crashInCommit)},
		{"CommitWith during Cleanup", "A CommitWith that overlaps with Cleanup commits both the records and the value, or neither. Let both take " +
			"the same lock, or remove all that is staged in one atomic action.", stateful((*job).commitDuringCleanup)},
		{"Contents", "Contents says whether a reader would see any record, and needs no Begin. Count neither staged " +
			"records nor stored values.", stateful((*job).contents)},
		{"real runs", "A run whose name has succeeded changes nothing. Store any key and value as it is. The engine's error says what else to change.",
			(*job).realRuns},
	}
}

func (j *sinkJob[T, R]) effect() {
	var effect connector.Effect
	j.inOneProcess(func() { effect = j.shared.Effect })
	j.complete()
	later := j.other()
	if effect == connector.Upserts {
		later.tasks = append(later.tasks, j.tasks[0])
	}
	later.complete()
	want := j.subject.Records
	if effect == connector.Replaces {
		want = j.spare
	}
	j.expect("after a second job", bagOf(want))
}

func (j *sinkJob[T, R]) saves() {
	j.unchanged("Save", func() {
		old := ""
		for _, next := range []string{"", "first", "second", "second", "", "third"} {
			j.set(change(old, next))
			old = next
		}
	})
	j.clean()
}

func (j *sinkJob[T, R]) conflictInSave() {
	j.conflicts("a Save that replaces a missing value", j.save(change("a", "b")))
	j.conflicts("a Save that deletes a missing value", j.save(change("a", "")))
	j.set(change("", "a"))
	for _, c := range [][2]string{{"", "b"}, {"A", "b"}, {"a ", "b"}, {"b", ""}, {"", ""}, {"", "a"}} {
		j.conflicts(fmt.Sprintf(`a Save from %q to %q while "a" is stored`, c[0], c[1]), j.save(change(c[0], c[1])))
	}
}

func (j *sinkJob[T, R]) keys() {
	long := strings.Repeat("k", 199)
	keys := []string{"a", "A", "a.b", "a_b", "a-b", long + "1", long + "2"}
	for _, key := range keys {
		j.holds("before its first Save", key, "")
		j.do("Save", j.save(connector.Change{Key: key, New: []byte(key)}))
	}
	j.set(connector.Change{Key: keys[0], Old: []byte(keys[0])})
	for _, key := range keys[1:] {
		j.holds("after changes of other keys", key, key)
	}
}

func (j *sinkJob[T, R]) values() {
	large := make([]byte, 2<<20)
	rand.Read(large)
	const binary = "\x00\xff'\"\\\r\n \x00"
	j.set(change("", binary))
	j.set(change(binary, string(large)+"a"))
	j.conflicts("a Save whose old value differs in its last byte", j.save(change(string(large)+"b", "small")))
	j.set(change(string(large)+"a", "small"))
}

func (j *sinkJob[T, R]) concurrentSave() {
	for i := range 3 {
		old := ""
		for k := range 2 { // without a value, and with one
			var values []string
			var steps []step[T, R]
			for n := range 3 {
				value := fmt.Sprint(i, k, n)
				values, steps = append(values, value), append(steps, j.save(change(old, value)))
			}
			old = values[j.race("a concurrent Save", values, steps...)]
		}
		j.set(change(old, ""))
	}
}

func (j *sinkJob[T, R]) crashInSave() {
	j.set(change("", "old"))
	switch err := j.call(j.crashing(), "Save", j.save(change("old", "new")))[0]; {
	case err == nil:
		j.holds("after an interrupted Save has returned nil", stateKey, "new")
	case errors.Is(err, connector.ErrConflict), fault.ClassOf(err) == fault.Permanent:
		j.holds(fmt.Sprintf("after an interrupted Save has returned %q", err), stateKey, "old")
	default:
		j.holds("after an interrupted Save", stateKey, "old", "new")
	}
	j.set(change(string(j.load(stateKey)), "next"))
}

func (j *sinkJob[T, R]) lastingValues() {
	const otherKey = stateKey + "2"
	j.set(connector.Change{Key: otherKey, New: []byte("kept")})
	j.complete()
	j.holds("after Commit and Cleanup", otherKey, "kept")
	later := j.other()
	later.stateful = true
	later.stage()
	later.do("CommitWith", later.commit)
	value := j.load(stateKey)
	later.clean()
	j.holds("after CommitWith for another key, and Cleanup", otherKey, "kept")
	j.holds("after Cleanup", stateKey, string(value))
}

func (j *sinkJob[T, R]) conflictInCommit() {
	j.stage()
	j.conflicts("a CommitWith that replaces a missing value", j.commitWith(change("a", "b")))
	j.set(change("", "a"))
	j.conflicts("a CommitWith that expects no value", j.commitWith(change("", "b")))
	j.conflicts("a CommitWith that expects another value", j.commitWith(change("c", "b")))
	j.do("CommitWith after a conflict", j.commitWith(change("a", "b")))
	j.expect("after a conflict and another CommitWith", bagOf(j.tasks...))
	j.set(change("b", "c"))

	late := func() { j.call(j.t.Context(), "CommitWith", j.commitWith(change("a", "b"))) }
	j.unchanged("a repeated CommitWith", late)
	j.clean()
	j.unchanged("a repeated CommitWith after Cleanup", late)
	j.holds("after a repeated CommitWith", stateKey, "c")
}

func (j *sinkJob[T, R]) racingJobs(old string) {
	jobs := []*sinkJob[T, R]{j, j.other()}
	var values []string
	var steps []step[T, R]
	for i, job := range jobs {
		job.stage()
		values = append(values, fmt.Sprint("job ", i))
		steps = append(steps, job.commitWith(change(old, values[i])))
	}
	won := j.race("a concurrent CommitWith", values, steps...)
	j.expect("after concurrent calls of CommitWith", bagOf(jobs[won].tasks...))
	j.do("Cleanup", jobs[won].cleanup)
	loser := jobs[1-won]
	j.do("CommitWith after a conflict", loser.commitWith(change(values[won], "both")))
	j.expect("after the second job", bagOf(j.subject.Records), bagOf(loser.tasks...))
	loser.clean()
}

func (j *sinkJob[T, R]) missingData() {
	j.other().complete() // gives a sink that replaces something to lose
	refused := func(when string) {
		j.refuses("Commit "+when, j.commit, connector.ErrNotStaged, "ErrNotStaged")
		j.refuses("CommitWith "+when, j.commitWith(change("", "new")), connector.ErrNotStaged, "ErrNotStaged")
	}
	j.tasks[1] = nil
	j.stage()
	j.clean()
	refused("after Cleanup")
	j.call(j.t.Context(), "a stale Begin", j.begin)
	refused("after Cleanup and a stale Begin")
	j.call(j.t.Context(), "a stale Write", j.write(j.tasks[0], &j.receipts[0]))
	refused("with a missing receipt that has no records")
	j.clean()
}

func (j *sinkJob[T, R]) contents() {
	j.reports("in a new destination", connector.NoRecords, "NoRecords")
	j.set(change("", "a"))
	j.stage()
	j.reports("after Save and Write", connector.NoRecords, "NoRecords")
	j.finish()
	j.reports("after CommitWith", connector.SomeRecords, "SomeRecords")
}

func (j *sinkJob[T, R]) realRuns() {
	monday := local.Config{RunID: "scheduled__2026-05-04T00:00:00+00:00"}
	j.runJob(monday)
	j.expect("after a run with a name", bagOf(j.tasks...))
	j.other().runJob(local.Config{RunID: "tuesday"})
	j.expect("after a second run", bagOf(j.subject.Records), bagOf(j.spare))
	j.unchanged("a repetition of the first run", func() { j.runJob(monday) })
	j.clean()
}
