package stored

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/test/stored/internal/fixture"
)

const (
	visits   = 9
	timeKeys = 24 // enough for some in each partition
	perKey   = 3  // records
)

func timeKey(n int64) time.Time { return instant(n % timeKeys) }

// tally is how often a key occurs.
type tally struct {
	N      int64
	Author string
}

// declareTimes makes a job with two checkpoints: records with times, and counts with times as their keys. It writes a
// line for each of their records, and joins the counts with the same instants in another zone. When the release runs
// it, it fails after it has stored both checkpoints.
func declareTimes([]string) (*engine.Job, error) {
	job := engine.NewJob("times")
	records := engine.Map(engine.Range(job, 0, visits), func(n int64) visit { return newVisit(n, east, author()) })
	records = engine.Checkpoint(records, "visits", "1")

	keys := engine.Map(engine.Range(job, 0, timeKeys*perKey), func(n int64) time.Time { return timeKey(n).In(east) })
	counts := engine.MapValues(engine.Count(keys), func(n int64) tally { return tally{n, author()} })
	counts = engine.Checkpoint(counts, "counts", "1")

	numbers := engine.KeyBy(engine.Range(job, 0, timeKeys), func(n int64) time.Time { return timeKey(n).In(west) })
	type count = engine.KV[time.Time, tally]
	type number = engine.KV[time.Time, int64]
	joined := engine.JoinOn(counts, numbers,
		func(c *count, n *number) engine.Match { return engine.Equal(&c.Key, &n.Key) },
		func(c count, n number) string { return joinLine(c.Key, c.Value.N, n.Value) })
	lines := engine.Union(joined, engine.Map(records, visit.String), engine.Map(counts, countLine))

	// The shuffle delays the failure until both checkpoints are complete.
	textio.Write(engine.Map(engine.Count(lines), func(line engine.KV[string, int64]) string {
		if author() == byRelease {
			panic("interrupted")
		}
		return strings.Repeat(line.Key, int(line.Value))
	}), workDir+"out")
	return job, nil
}

func countLine(kv engine.KV[time.Time, tally]) string {
	if kv.Value.Author != byRelease {
		kv.Key = kv.Key.UTC() // only the zone of a stored key is under test
	}
	return fmt.Sprintf("%s occurs %d times, by %s", kv.Key.Format(time.RFC3339Nano), kv.Value.N, kv.Value.Author)
}

func joinLine(key time.Time, count, n int64) string {
	return fmt.Sprintf("%s is key %d, with the count %d", key.UTC().Format(time.RFC3339Nano), n, count)
}

var (
	timesCommand = command{job: "times"}.with("FLETCH_PARTITIONS=4", "FLETCH_CHECKPOINTS="+workDir+"checkpoints")
	timesFixture = fixture.Fixture{Name: "checkpoints-with-times", Since: "1.8", Write: func(t *testing.T) {
		timesCommand.by(byRelease).fail(t, "interrupted")
	}}
)

func TestCheckpointsWithTimes(t *testing.T) {
	timesFixture.Test(t, func(t *testing.T) {
		if computed := resumeTimes(t); computed != 0 {
			t.Errorf("%d counts were computed again", computed)
		}
	})
}

// TestPartialCheckpointWithTimes mixes stored pieces with new ones. Each key is there once only if it still belongs to
// the same partition.
func TestPartialCheckpointWithTimes(t *testing.T) {
	f := timesFixture
	f.Since = "1.9" // only a seal makes a job plan the partitions of 1.8
	f.Test(t, func(t *testing.T) {
		for _, pattern := range []string{"fletch-seal.counts-*", "fletch-piece.counts-*.00001.*"} {
			files, err := filepath.Glob(filepath.Join("checkpoints", pattern))
			if err != nil || len(files) != 1 {
				t.Fatalf("%s matches %q: %v", pattern, files, err)
			}
			must(t, os.Remove(files[0]))
		}
		if computed := resumeTimes(t); computed == 0 || computed == timeKeys {
			t.Errorf("%d of %d counts were computed again, want those of one partition", computed, timeKeys)
		}
	})
}

// resumeTimes checks the output of the resumed job, and returns how many counts it has computed again. The stored
// times must come back in UTC, because the releases did not store zones.
func resumeTimes(t *testing.T) (computed int) {
	timesCommand.by(byToday).with("FLETCH_RESUME=1").succeed(t)
	have := readLines(t, "out")
	var want []string
	for n := range int64(visits) {
		want = append(want, newVisit(n, time.UTC, byRelease).String())
	}
	for n := range int64(timeKeys) {
		count := countLine(engine.Pair(timeKey(n), tally{perKey, byRelease}))
		if !slices.Contains(have, count) {
			count = countLine(engine.Pair(timeKey(n), tally{perKey, byToday}))
			computed++
		}
		want = append(want, count, joinLine(timeKey(n), perKey, n))
	}
	wantLines(t, have, want)
	wantNothingStaged(t)
	return computed
}

// declareCheckpointed makes a job that copies a source to outputs through a checkpoint. The arguments are their names.
// Only the release can compute the checkpoint.
func declareCheckpointed(args []string) (*engine.Job, error) {
	job := engine.NewJob("checkpointed")
	rows := engine.Map(sources[args[0]].read(job), func(r row) row {
		if author() != byRelease {
			panic("the checkpoint is computed again")
		}
		return r
	})
	rows = engine.Checkpoint(rows, "rows", "1")
	for _, name := range args[1:] {
		outputs[name].write(rows)
	}
	return job, nil
}
