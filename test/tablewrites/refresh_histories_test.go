package tablewrites

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
	"fletch/test/seed"
)

// TestRandomRefreshes mixes refreshes and incremental runs, which may fail or overtake each other.
func TestRandomRefreshes(t *testing.T) {
	withRefreshers(t, func(t *testing.T, r refresher) {
		m := &mixer{refresher: r, random: rand.New(rand.NewPCG(seed.Get(t), 0))}
		m.arrive(1)
		for round := 0; round < 6 && !t.Failed(); round++ {
			for range 3 {
				m.step()
			}
			m.follow(func() {})
			m.expectEachFileOnce()
		}
	})
}

type mixer struct {
	refresher
	random    *rand.Rand
	succeeded int // a refresh keeps its name until it succeeds
	rewrites  int
}

func (m *mixer) step() {
	m.arrive(m.random.IntN(2))
	jobs := [2]func(meanwhile func()){m.follow, m.reload}
	switch first := m.random.IntN(2); m.random.IntN(4) {
	case 0:
		jobs[first](func() {})
	case 1:
		jobs[first](func() { panic("a bug") })
	case 2:
		jobs[first](func() {
			m.arrive(1)
			jobs[1-first](func() {})
		})
	default:
		m.rewrites++
		job := write(m.lake, read[number](m.lake, engine.NewJob("rewrite")), sink.Replace())
		m.note("rewrite", m.run(job, local.Config{RunID: fmt.Sprint(m.rewrites)}))
	}
}

// follow runs the incremental job, and follows its advice.
func (m *mixer) follow(meanwhile func()) {
	run := func(config local.Config) error {
		numbers := jsonio.ReadWith[number](newJob(), m.input, source.OnlyNewFiles())
		return m.run(write(m.lake, interrupt(numbers, meanwhile)), config)
	}
	err := run(local.Config{})
	text := fmt.Sprint(err)
	if fault.IsStop(err) && (strings.Contains(text, overwritten) || strings.Contains(text, "was part of the full load")) {
		err = run(local.Config{Adopt: true})
	}
	m.note("incremental run", err)
}

func (m *mixer) reload(meanwhile func()) {
	_, err := m.refreshWith(fmt.Sprint(m.succeeded), meanwhile)
	if m.note("refresh", err); err == nil {
		m.succeeded++
	}
}

func (m *mixer) note(job string, err error) {
	m.t.Logf("%s with %d files: %.200v", job, m.files, err)
	if err != nil && !strings.Contains(err.Error(), "a bug") && !strings.HasSuffix(err.Error(), " again") {
		m.t.Errorf("unexpected error: %v", err)
	}
}
