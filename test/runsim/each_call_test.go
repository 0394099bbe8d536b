package runsim

import (
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
	"fletch/test/seed"
)

var stride = flag.Int("stride", 200, "TestEachCall injects a fault at one in so many calls")

// TestEachCall injects each kind of fault at each call of a run. Random histories rarely hit any one given call.
func TestEachCall(t *testing.T) {
	pipelines := []string{
		"dir", "store", "table", "disk-table", "db",
		"unnamed dir", "unnamed store", "unnamed store db dir",
		"daily checkpoint partitioned dir db", "daily fresh dir store",
		"replace store dir", "replace unnamed store", "replace table db",
		"manifest", "replace unnamed partitioned whole manifest", "daily fresh manifest db",
		"replace partitioned dir store", "replace unnamed partitioned manifest",
	}
	// FAULT hits the commit that creates the outputs, or a later one.
	stories := map[string]string{
		"first":     "run FAULT; run pod; night; run",
		"later":     "run; night; run FAULT; run; power-cut",
		"power-cut": "run; night; run FAULT; power-cut",
	}
	injectInStories(t, pipelines, stories)
}

// TestEachCallOfRepairs does the same for a redo, a rebuild and an abandonment.
func TestEachCallOfRepairs(t *testing.T) {
	pipelines := []string{
		"dir db", "unnamed store table", "checkpoint db disk-table",
		"partitioned manifest",
	}
	injectInStories(t, pipelines, map[string]string{
		"redo":      "run; correct; deploy; redo FAULT; power-cut",
		"next-run":  "run; deploy; redo FAULT; night; run",
		"rebuild":   "run; deploy; rebuild FAULT",
		"abandon":   "run freeze=2+0; abandon FAULT",
		"abandoned": "run FAULT; abandon",
	})
}

func injectInStories(t *testing.T, pipelines []string, stories map[string]string) {
	for i := *shard - 1; i < len(pipelines); i += *shards {
		for name, story := range stories {
			t.Run(pipelines[i]+"/"+name, func(t *testing.T) {
				injectAtEachCall(t, strings.ReplaceAll("pipeline "+pipelines[i]+";"+story, ";", "\n"))
			})
		}
	}
}

func injectAtEachCall(t *testing.T, text string) {
	p := newPlayer(t)
	random := rand.New(rand.NewPCG(seed.Get(t), uint64(crc32.ChecksumIEEE([]byte(text)))))
	for _, kind := range sched.Kinds {
		for call, hit := random.IntN(*stride), true; hit; call += *stride {
			s := script.Parse(strings.Replace(text, "FAULT", fmt.Sprintf("%s=0+%d", kind, call), 1))
			r := p.play(s)
			if hit = r.faultsHit == countFaults(s); r.violation != nil {
				t.Errorf("\n%s", p.transcript(s))
				break
			}
		}
	}
}

// TestOvertakenAtEachCall freezes a job at each of its first calls while another one commits. Only in the few between
// its listing and its lease do the output's own checks matter.
func TestOvertakenAtEachCall(t *testing.T) {
	p := newPlayer(t)
	for _, story := range []string{
		"pipeline store; run; compact store FAULT; night; run",
		"pipeline table; run; downstream FAULT; downstream",
		"pipeline table store; run; night; run FAULT; run",
	} {
		for call := range listingCalls {
			s := script.Parse(strings.NewReplacer("FAULT", fmt.Sprint("freeze=0+", call), ";", "\n").Replace(story))
			if p.play(s).violation != nil {
				t.Fatalf("\n%s", p.transcript(s))
			}
		}
	}
}
