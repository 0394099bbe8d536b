package local_test

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/connector"
	"fletch/local"
)

// TestOutageAtEachCall cuts a run off from its databases at each of its calls, before or after the call has taken effect. If the record is there too, the
// run can't even say that it has ended.
func TestOutageAtEachCall(t *testing.T) {
	for _, c := range []struct {
		id      string
		onlyNew bool
		outputs []string
	}{
		{monday, false, []string{"table", "table2"}},
		{"", true, []string{"table", "table2"}},
		{monday, true, []string{"lake", "table", "copy"}},
	} {
		for at, fired := 1, true; fired; at++ {
			synctest.Test(t, func(t *testing.T) {
				p, calls := newPipeline(t, c.onlyNew, c.outputs...), 0
				var mu sync.Mutex
				for _, d := range p.tables {
					d.fault = func(string, bool) error {
						mu.Lock()
						defer mu.Unlock()
						if calls++; calls >= at {
							return errors.New("outage at " + strconv.Itoa(at))
						}
						return nil
					}
				}
				_ = p.try(named(c.id)) // it may have succeeded before the outage
				fired = calls >= at
				for _, d := range p.tables {
					d.refuse(nil)
				}
				p.run(named(c.id), "")
				p.expect("a b")
				p.expectTidy()
			})
		}
	}
}

// TestLostAnswerOfCommit has a database that commits, and then loses the connection. The job must find that commit in
// the ledger. If it committed again, it would take its own first commit for that of a rival.
func TestLostAnswerOfCommit(t *testing.T) {
	for _, id := range []string{monday, ""} {
		synctest.Test(t, func(t *testing.T) {
			p, commits := newPipeline(t, true, "table"), 0
			p.tables["table"].fault = func(call string, done bool) error {
				if call != "commit" || !done {
					return nil
				}
				commits++
				return errors.New("the connection was lost")
			}
			p.run(named(id), "")
			p.expect("a b")
			p.expectTidy()
			if commits != 1 || len(p.last.Outputs) != 1 || p.last.Outputs[0].Rows != 2 {
				t.Errorf("after %d commits, the job reports %+v", commits, p.last.Outputs)
			}
		})
	}
}

// TestFrozenRun stops a run in each of its calls, with all its renewals, until another try has finished the run and a later one has added more.
func TestFrozenRun(t *testing.T) {
	for at, fired := 1, true; fired; at++ {
		synctest.Test(t, func(t *testing.T) {
			p, calls := newPipeline(t, true, "table", "table2"), 0
			frozen := *p
			frozen.tables = map[string]*database{}
			thaw, ended := make(chan struct{}), make(chan error)
			var mu sync.Mutex
			for name, d := range p.tables {
				view := &database{staged: d.staged, values: d.values}
				view.fault = func(string, bool) error {
					mu.Lock()
					calls++
					stopped := calls >= at
					mu.Unlock()
					if stopped {
						<-thaw
					}
					return nil
				}
				frozen.tables[name] = view
			}
			go func() { ended <- frozen.try(local.Config{RunID: monday, Log: slog.New(slog.DiscardHandler)}) }()
			synctest.Wait()
			fired = calls >= at
			p.run(named(monday), "")
			p.add("c")
			p.run(named(tuesday), "")
			close(thaw)
			if err := <-ended; err != nil && strings.HasPrefix(err.Error(), "connector.Write") && errors.Is(err, connector.ErrNotStaged) {
				t.Errorf("the error does not mention the takeover: %v", err)
			}
			for name, d := range p.tables {
				d.rows = append(d.rows, frozen.tables[name].rows...)
			}
			p.run(named(monday), "")
			p.expect("a b c")
			p.expectTidy()
		})
	}
}

func TestJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeline(t, false, "table")
		release, ended := make(chan struct{}), make(chan error)
		p.tables["table"].fault = func(call string, _ bool) error {
			if call == "commit" {
				<-release
			}
			return nil
		}
		go func() { ended <- p.try(local.Config{RunID: monday, Log: slog.New(slog.DiscardHandler)}) }()
		synctest.Wait()
		time.AfterFunc(10*time.Minute, func() { close(release) })
		p.run(named(monday), "")
		if err := <-ended; err != nil || !strings.Contains(p.log.String(), "the run is going on as job pipeline-") {
			t.Errorf("%v: %s", err, &p.log)
		}
		p.expect("a b")
		p.expectTidy()
	})
}
