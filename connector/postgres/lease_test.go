//go:build integration

package postgres

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/connector"
	"fletch/engine/exec"
	"fletch/internal/base/coord/lease"
)

var lasting, expired = connector.Lease{Term: time.Hour}, connector.Lease{Term: time.Nanosecond}

func (s *staged) renew(l connector.Lease) *staged {
	s.t.Helper()
	must(s.t, s.Renew(s.t.Context(), s.id, l))
	return s
}

// endedProcess names a process that had the number of this one.
func endedProcess() string {
	fields := strings.Fields(lease.ThisProcess())
	fields[1] += "0"
	return strings.Join(fields, " ")
}

func TestBeginDropsAbandonedTables(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TABLE items (id bigint, name text)")
	decided := connector.Lease{Term: expired.Term, Process: endedProcess(), Decided: true}
	comment := func(s *staged, text string) { d.exec(commentOn(stagingName(s.id), text)) }
	cases := []struct {
		name    string
		prepare func(*staged)
		dropped bool
		job     *staged
	}{
		{name: "begun", prepare: func(*staged) {}},
		{name: "running", prepare: func(s *staged) {
			s.renew(expired).renew(connector.Lease{Term: time.Hour, Process: lease.ThisProcess()})
		}},
		{name: "decided", prepare: func(s *staged) { s.renew(lasting).renew(decided).renew(expired) }},
		{name: "decided and committed", prepare: func(s *staged) { must(t, s.renew(decided).commit()) }},
		{name: "of 1.8", prepare: func(s *staged) { comment(s, "") }},
		{name: "committed by 1.8", prepare: func(s *staged) { comment(s, committed) }},
		{name: "expired", dropped: true, prepare: func(s *staged) { s.renew(lasting).renew(expired) }},
		{name: "committed and expired", prepare: func(s *staged) { must(t, s.renew(expired).commit()) }},
		{name: "committed long ago", dropped: true, prepare: func(s *staged) { comment(s, committed+` {"expires":"2020-01-01T00:00:00Z"}`) }},
		{name: "killed", dropped: true, prepare: func(s *staged) { s.renew(connector.Lease{Term: time.Hour, Process: endedProcess()}) }},
		{name: "never renewed", dropped: true, prepare: func(s *staged) {
			comment(s, strings.Replace(d.text("SELECT obj_description('"+stagingName(s.id)+"'::regclass)"), `"expires":"2`, `"expires":"1`, 1))
		}},
	}
	for i := range cases {
		cases[i].job = stage(t, d.url, items(int64(i), int64(i)))
	}
	other := stage(t, d.user("GRANT INSERT ON items TO USER", "GRANT CREATE ON SCHEMA public TO USER"), nil).renew(expired)
	for _, c := range cases {
		c.prepare(c.job)
	}
	stage(t, d.url, nil)
	for _, c := range cases {
		if err := c.job.renew(lasting).commit(); errors.Is(err, connector.ErrNotStaged) != c.dropped || !c.dropped && err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		if c.dropped {
			expectError(t, c.job.Renew(t.Context(), c.job.id, decided), connector.ErrNotStaged)
		}
	}
	must(t, other.commit())
	d.expect("SELECT id FROM items ORDER BY id", "0 1 2 3 4 7")
	d.expect(stateTables, "")
}

func TestDecisionBeatsDrop(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s := stage(t, d.url+patient, items(1, 2)).renew(expired)
	holder, _ := d.blocking("LOCK " + stagingName(s.id) + " IN SHARE MODE")
	waitDecision := start(func() error { return s.Renew(t.Context(), s.id, connector.Lease{Term: expired.Term, Decided: true}) })
	d.await(countWaiting, "1")
	waitBegin := start(func() error { return s.Begin(t.Context(), "another") })
	d.await(countWaiting, "2")
	holder.exec("COMMIT")
	must(t, errors.Join(waitDecision(), waitBegin(), s.commit()))
}

func TestFailedDropDoesNotFailBegin(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s := stage(t, d.url, nil).renew(expired)
	d.exec("CREATE VIEW dependent AS TABLE " + stagingName(s.id))
	must(t, stage(t, d.url, items(1, 2)).commit())
}

func TestRenewDoesNotWait(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, keyedItems)
	s, release := stage(t, d.url+patient, items(1, 3)), d.holdInserts()
	ended := make(chan struct{})
	waitWrite := start(func() error {
		_, err := s.Write(t.Context(), s.id, "slow", func(func(item) bool) { <-ended })
		return err
	})
	d.await("SELECT count(*) FROM pg_stat_progress_copy WHERE datname = current_database()", "1")
	comment := "SELECT obj_description('" + stagingName(s.id) + "'::regclass)"
	first := d.text(comment)
	s.renew(lasting)
	second := d.text(comment)
	if first == second {
		t.Error("the lease is not renewed during a COPY")
	}
	s.renew(lasting)
	d.expect(comment, second) // once in a term is enough

	waitCommit := start(s.commit)
	d.await(countWaiting, "1")
	s.renew(connector.Lease{Term: 2 * time.Hour})
	close(ended)
	release()
	must(t, errors.Join(waitWrite(), waitCommit()))
	s.renew(connector.Lease{Term: 3 * time.Hour})
	must(t, s.commit()) // the marker is still there
}

// freezer is a proxy that holds back a text and all that follows it. To the server, that is a process that has stopped there.
type freezer struct {
	url    string
	frozen chan struct{} // closed at the text
	thaw   func()
}

func newFreezer(t *testing.T, address, text string) *freezer {
	to, err := url.Parse(address)
	must(t, err)
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	thawed := make(chan struct{})
	f := &freezer{strings.Replace(address, to.Host, listener.Addr().String(), 1), make(chan struct{}), sync.OnceFunc(func() { close(thawed) })}
	freeze := sync.OnceFunc(func() { close(f.frozen) })
	var serving sync.WaitGroup
	relay := func(client net.Conn) {
		defer client.Close()
		backend, err := new(net.Dialer).DialContext(t.Context(), "tcp", to.Host)
		if err != nil {
			return
		}
		defer backend.Close()
		serving.Go(func() {
			defer client.Close()
			io.Copy(client, backend)
			<-thawed
		})
		for buffer := make([]byte, bufferBytes); err == nil; {
			var n int
			n, err = client.Read(buffer)
			rest := buffer[:n]
			if at := bytes.Index(rest, []byte(text)); at >= 0 {
				backend.Write(rest[:at])
				freeze()
				<-thawed
				rest = rest[at:]
			}
			backend.Write(rest)
		}
	}
	serving.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			serving.Go(func() { relay(client) })
		}
	})
	t.Cleanup(func() {
		f.thaw()
		listener.Close()
		serving.Wait()
	})
	return f
}

func TestFrozenProcessLosesItsLocks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		call            func(s *staged, position string) error
		stop, rows, pos string
	}{
		"Commit":     {func(s *staged, _ string) error { return s.commit() }, "COMMIT\x00", "1 2", ""},
		"CommitWith": {func(s *staged, position string) error { return s.commitWith("", position) }, "COMMIT\x00", "1 2", "next"},
		"Save":       {func(s *staged, position string) error { return s.Save(s.t.Context(), change("position", "", position)) }, "old position", "", "next"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t, "CREATE TABLE items (id bigint, name text)")
			next, f := stage(t, d.url+"&lock_timeout=25s", items(1, 2)), newFreezer(t, d.url, c.stop) // less than the default term
			old := &staged{newSink[item](f.url, "items"), t, next.id, slices.Clone(next.receipts)}
			must(t, old.Renew(t.Context(), "not begun", connector.Lease{Term: 3 * time.Second}))
			wait := start(func() error {
				for { // on a busy machine, the server may end a try before it is frozen
					if err := c.call(old, "old position"); !exec.IsRolledBack(err) || t.Context().Err() != nil {
						return err
					}
				}
			})
			<-f.frozen
			must(t, c.call(next, "next"))
			if f.thaw(); wait() == nil {
				t.Error("the frozen process has committed")
			}
			d.expect("SELECT id FROM items ORDER BY id", c.rows)
			expectPosition(t, d.url, "items", c.pos)
		})
	}
}
