package runsim

import (
	"flag"
	"io"
	"regexp"
	"strings"
	"testing"

	"fletch/test/runsim/internal/script"
	"fletch/test/seed"
)

var (
	histories = flag.Int("histories", 200, "how many histories TestHistories plays, in all shards together")
	repairs   = flag.Int("repairs", 40, "how many TestRepairs plays")
	shards    = flag.Int("shards", 1, "how many programs share the histories")
	shard     = flag.Int("shard", 1, "which of them this is, from 1")
)

func newPlayer(t *testing.T) player { return player{t: t, temp: t.TempDir(), log: io.Discard} }

// firstSeed returns the seed of a test's first history. Different seeds of tests share no history.
func firstSeed(t *testing.T) uint64 { return seed.Get(t) << 24 }

// transcript plays a script, and returns what its user sees.
func (p player) transcript(s script.Script) string {
	var log strings.Builder
	p.log = &log
	p.play(s)
	return log.String()
}

func TestHistories(t *testing.T) { playHistories(t, generate, *histories) }

func TestRepairs(t *testing.T) { playHistories(t, generateRepairs, *repairs) }

func playHistories(t *testing.T, generate func(seed uint64) script.Script, count int) {
	p, first := newPlayer(t), firstSeed(t)
	played, failed, tries, faults := 0, 0, 0, 0
	maxFailures := 1 + count/10_000 // a soak goes on, because it would take hours to get as far again
	for i := *shard - 1; i < count && failed < maxFailures; i += *shards {
		s := generate(first + uint64(i))
		if err := validate(s); err != nil {
			t.Fatalf("history %d: %v", i, err)
		}
		r := p.play(s)
		played, tries, faults = played+1, tries+r.tries, faults+r.faultsHit
		if r.violation != nil {
			s, failed = p.shrink(s, r.violation.Kind), failed+1
			t.Errorf("history %d shrinks to this script for testdata/right:\n\n%v\nIts user sees:\n\n%s",
				i, s, p.transcript(s))
		}
		if played%1000 == 0 {
			t.Logf("shard %d has played %d histories", *shard, played)
		}
	}
	t.Logf("%d of %d histories passed; %d commands, of which a fault hit %d", played-failed, played, tries, faults)
	if played >= 100 && faults < tries/5 {
		t.Error("too few faults hit")
	}
}

// buggyRecord is the record at which a job with the option bug fails. Two attempts may reach one without a call in
// between, and Go's preemption then decides which is first.
var buggyRecord = regexp.MustCompile(`, at the record .*(: panic: a bug)`)

// TestDeterminism plays histories twice, and compares all their calls, times and messages.
func TestDeterminism(t *testing.T) {
	p, first := newPlayer(t), firstSeed(t)
	for i := *shard - 1; i < *histories/20; i += *shards {
		s := generate(first + uint64(i))
		if i%3 == 2 {
			s = generateRepairs(first + uint64(i))
		}
		var lines [2][]string
		for k := range lines {
			var log strings.Builder
			p.log, p.trace = &log, &log
			p.play(s)
			lines[k] = strings.Split(buggyRecord.ReplaceAllString(log.String(), "$1")+"end", "\n")
		}
		for n, line := range lines[0] {
			if line != lines[1][n] {
				t.Errorf("history %d, after\n%s\ngoes on with either of\n%s\n%s",
					i, strings.Join(lines[0][max(n-5, 0):n], "\n"), line, lines[1][n])
				break
			}
		}
	}
}
