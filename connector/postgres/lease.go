package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"fletch/connector"
)

const (
	// defaultTerm stands in for the term of a job that has not told it to this process.
	defaultTerm = 30 * time.Second
	// stagingTerms is how many terms a staging table outlives its last renewal. It blocks nobody, so one renewal in a term is enough.
	stagingTerms = 10
	// firstExpiry is how long a staging table lasts if it is never renewed. Its job may be alive, in a cluster that does not renew.
	firstExpiry = 24 * time.Hour
	// markerGrace is how long a committed staging table outlives its lease. It exceeds the hour for which a commit is tried.
	markerGrace = 2 * time.Hour

	committed = "Fletch has committed these rows"
)

// marks is what the comment of a staging table says. Only the holder of the table's lock changes them, or acts on them.
type marks struct {
	Committed bool      `json:"-"`                // the comment begins with the constant committed
	Expires   time.Time `json:"expires,omitzero"` // on the server's clock; zero without a lease
	Process   string    `json:"process,omitempty"`
	Decided   bool      `json:"decided,omitempty"`
}

func parseMarks(comment string) (m marks) {
	lease, done := strings.CutPrefix(comment, committed)
	if json.Unmarshal([]byte(lease), &m) != nil {
		m = marks{}
	}
	m.Committed = done
	return m
}

func (m marks) abandoned(now time.Time) bool {
	if m.Committed { // a job without a name that was cut off during its commit has no other proof of it
		now = now.Add(-markerGrace)
	}
	return !m.Expires.IsZero() && !m.Decided && (now.After(m.Expires) || connector.ProcessEnded(m.Process))
}

// lock returns the table's marks and the server's time. The lock excludes commits, renewals and DROP TABLE, but not the COPY of an attempt.
func (s staging) lock(ctx context.Context, tx session, wait bool) (m marks, now time.Time, err error) {
	statement := "LOCK TABLE " + s.name + " IN SHARE UPDATE EXCLUSIVE MODE"
	if !wait {
		statement += " NOWAIT"
	}
	var comment string
	if _, err = tx.Exec(ctx, statement); err == nil {
		err = tx.QueryRow(ctx, "SELECT coalesce(obj_description(oid, 'pg_class'), ''), clock_timestamp() FROM pg_class WHERE oid = $1", s.oid).Scan(&comment, &now)
	}
	if code(err) == codeNoTable || errors.Is(err, pgx.ErrNoRows) { // without a row, the lock is on another table of that name
		err = errNoStaging
	}
	return parseMarks(comment), now, err
}

func (s staging) mark(ctx context.Context, tx session, m marks) error {
	comment, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if m.Committed {
		comment = append([]byte(committed+" "), comment...)
	}
	_, err = tx.Exec(ctx, commentOn(s.name, string(comment)))
	return err
}

// extend lets the table last for a time from now.
func (s staging) extend(ctx context.Context, tx session, by time.Duration, lease connector.Lease) error {
	m, now, err := s.lock(ctx, tx, lease.Decided)
	if err != nil {
		return err
	}
	m.Expires, m.Process, m.Decided = now.Add(by).UTC(), lease.Process, m.Decided || lease.Decided
	return s.mark(ctx, tx, m)
}

// renewal is a call of renew that has reached the staging table.
type renewal struct {
	id    string
	lease connector.Lease
	began time.Time
}

// renew does nothing if the table does not exist or a commit has locked it, unless it has to record a decision.
func (s *sink) renew(ctx context.Context, id string, lease connector.Lease) error {
	s.term.Store(int64(lease.Term))
	if last := s.renewed.Load(); last != nil && last.id == id && last.lease == lease && !lease.Decided && time.Since(last.began) < lease.Term {
		return nil
	}
	this := &renewal{id, lease, time.Now()}
	extend := func(tx session) error {
		staged, err := findStaging(ctx, tx, id)
		if err != nil {
			return err
		}
		return staged.extend(ctx, tx, stagingTerms*lease.Term, lease)
	}
	if lease.Decided {
		return s.step(ctx, extend)
	}
	err := s.transact(ctx, 0, extend)
	if err == nil {
		s.renewed.Store(this)
	} else if errors.Is(err, errNoStaging) || code(err) == codeLockTimeout {
		return nil
	}
	return err
}

// findAbandoned returns the user's staging tables whose jobs seem to be dead, except that of the given job.
func findAbandoned(ctx context.Context, tx session, id string) (names []string, err error) {
	rows := tx.rows(ctx, `
		SELECT relname::text, coalesce(obj_description(oid, 'pg_class'), ''), now() FROM pg_class
		WHERE starts_with(relname, $1) AND relname <> $2 AND relkind = 'r' AND pg_get_userbyid(relowner) = current_user`, stagingPrefix, stagingName(id))
	var name, comment string
	var now time.Time
	_, err = pgx.ForEachRow(rows, []any{&name, &comment, &now}, func() error {
		if parseMarks(comment).abandoned(now) {
			names = append(names, name)
		}
		return nil
	})
	return names, err
}

// dropAbandoned drops a staging table unless its job has renewed the lease or decided to commit since findAbandoned.
func dropAbandoned(ctx context.Context, tx session, name string) error {
	s, err := lockStaging(ctx, tx, name)
	if err != nil {
		return err
	}
	if m, now, err := s.lock(ctx, tx, true); err != nil || !m.abandoned(now) {
		return err
	}
	return s.drop(ctx, tx)
}
