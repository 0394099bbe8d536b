package postgres

import (
	"context"
	"fmt"
	"time"

	"fletch/connector"
)

// A step waits only briefly for a lock, because others queue behind it, and behind the rows that it has written. It then rolls back, and the
// engine tries again.
const (
	// lockTimeout is longer than the default deadlock_timeout, after which autovacuum gives way. A lock_timeout in the URL replaces it.
	lockTimeout = "2s"
	// watchInterval is how often a second connection asks who blocks a step. The server's error does not say.
	watchInterval = 300 * time.Millisecond
)

// blocker is a session that holds a lock, or that is ahead in its queue.
type blocker struct {
	pid         int32  // zero for a prepared transaction
	transaction string // its virtual ID; empty if the session has none
	details     string // as far as the user may see them
}

// lasts reports whether the blocker is still in the same transaction.
func (b *blocker) lasts(ctx context.Context, in session) (is bool, err error) {
	err = in.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_locks WHERE pid = $1 AND virtualxid = $2 AND granted)", b.pid, b.transaction).Scan(&is)
	return is, err
}

// lockError is a lock timeout. Its text leaves out the server's error, which reads as if the job had failed.
type lockError struct {
	by    *blocker // nil if it is not known, as when there was no free connection to ask
	cause error
}

func (e *lockError) Error() string {
	switch {
	case e.by == nil:
		return "waiting for a lock of another session"
	case e.by.pid == 0:
		return "waiting for a lock of a prepared transaction (see pg_prepared_xacts)"
	}
	return fmt.Sprintf("waiting for a lock of session %d (%s)", e.by.pid, e.by.details)
}

func (e *lockError) Unwrap() error { return e.cause }

// briefly calls f, whose statements in tx then wait only briefly for locks. If one times out, the error is a lockError, and rolled back.
func briefly(ctx context.Context, url string, tx session, f func() error) error {
	var pid int32 // the one that the connection knows may be a pooler's
	err := tx.QueryRow(ctx, `
		SELECT pg_backend_pid(), CASE WHEN source <> 'client' THEN set_config(name, $1, true) END FROM pg_settings WHERE name = 'lock_timeout'`,
		lockTimeout).Scan(&pid, nil)
	if err != nil {
		return err
	}
	var by *blocker
	stop := background(ctx, func(ctx context.Context) { by = watch(ctx, url, pid) })
	err = f()
	stop()
	if code(err) == codeLockTimeout {
		return connector.RolledBack(&lockError{by, err})
	}
	return err
}

// watch returns the latest blocker that a session has had when ctx ends, or nil. It does not connect for a quick step.
func watch(ctx context.Context, url string, pid int32) (latest *blocker) {
	if sleep(ctx, watchInterval) != nil {
		return nil
	}
	watcher, err := begin(ctx, url, 0, "")
	if err != nil {
		return nil
	}
	defer watcher.close()
	for {
		if b, err := findBlocker(ctx, watcher, pid); err == nil {
			latest = b
		}
		if watcher.IsClosed() || sleep(ctx, watchInterval) != nil {
			return latest
		}
	}
}

// findBlocker returns the oldest blocker of a session, or an error if there is none. It leaves out the blocker's statement, which may have secrets.
func findBlocker(ctx context.Context, in session, pid int32) (*blocker, error) {
	b := &blocker{}
	err := in.QueryRow(ctx, `
		SELECT b.pid, coalesce((SELECT min(virtualxid) FROM pg_locks l WHERE l.pid = b.pid AND granted), ''),
			concat_ws(', ', 'user ' || quote_ident(usename), 'application ' || quote_ident(nullif(application_name, '')), state,
				'begun ' || to_char(xact_start AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS "UTC"'))
		FROM unnest((SELECT pg_blocking_pids(pid) FROM pg_stat_activity WHERE pid = $1 AND wait_event_type = 'Lock')) AS b (pid)
			LEFT JOIN pg_stat_activity a ON a.pid = b.pid
		ORDER BY xact_start, b.pid LIMIT 1`, pid).Scan(&b.pid, &b.transaction, &b.details)
	return b, err
}

// step is transact for Begin, Commit and Cleanup.
func (s *sink) step(ctx context.Context, f func(session) error) error {
	return s.transact(ctx, 0, func(tx session) error { return briefly(ctx, s.url, tx, func() error { return f(tx) }) })
}
