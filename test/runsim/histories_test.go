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
	histories = flag.Int("histories", 300, "how many histories TestHistories plays, in all shards together")
	failures  = flag.Int("failures", 1, "after how many failing histories a shard gives up")
	shards    = flag.Int("shards", 1, "how many programs share the histories")
	shard     = flag.Int("shard", 1, "which of them this is, from 1")
)

func newPlayer(t *testing.T) player { return player{t: t, log: io.Discard} }

// firstSeed returns the seed of a test's first history. Different seeds of tests share no history.
func firstSeed(t *testing.T) uint64 { return seed.Get(t) << 24 }

// transcript plays a script, and returns what its user sees.
func (p player) transcript(s script.Script) string {
	var log strings.Builder
	p.log = &log
	p.play(s)
	return log.String()
}

func TestHistories(t *testing.T) {
	p, first := newPlayer(t), firstSeed(t)
	played, failed, ordinary, tries, faults := 0, 0, 0, 0, 0
	remedied := map[string]int{}
	for i := *shard - 1; i < *histories && failed < *failures; i += *shards {
		s := generate(first + uint64(i))
		if err := validate(s); err != nil {
			t.Fatalf("history %d: %v", i, err)
		}
		r := p.play(s)
		played++
		tries += r.tries
		faults += r.faultsHit
		if len(r.unusual) == 0 {
			ordinary++
		}
		for _, name := range r.remedied {
			remedied[name]++
		}
		if r.violation != nil {
			failed++
			s = p.shrink(s, r.violation.Kind)
			t.Errorf("history %d shrinks to this script for testdata/right:\n\n%v\nIts user sees:\n\n%s",
				i, s, p.transcript(s))
		}
		if played%1000 == 0 {
			t.Logf("shard %d has played %d histories", *shard, played)
		}
	}
	t.Logf("%d of %d histories passed, and %d were ordinary; %d commands, of which a fault hit %d; remedies: %v",
		played-failed, played, ordinary, tries, faults, remedied)
	if played >= 100 && (faults < tries/8 || ordinary < played/4) {
		t.Error("too few faults hit, or too few histories are ordinary")
	}
}

// buggyRecord is the record at which a job with the option bug fails. Two attempts may reach one without a call in
// between, and Go's preemption then decides which is first.
var buggyRecord = regexp.MustCompile(`, at the record .*(: panic: a bug)`)

// TestDeterminism plays histories twice, and compares all their calls, times and messages.
func TestDeterminism(t *testing.T) {
	p, first := newPlayer(t), firstSeed(t)
	for i := *shard - 1; i < min(*histories/25, 1000); i += *shards {
		s := generate(first + uint64(i))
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
