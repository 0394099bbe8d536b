package postgres

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"fletch/connector"
)

// A task that copies rows keeps its reader's connection while it waits for one to write with. If readers took all that the server allows,
// they would wait for ever. So a reader starts only if there is room for its writers, or if it is the only one. Readers and writers of all
// processes and jobs count each other by two shared advisory locks, for which nobody waits.
const (
	markReader = "SELECT pg_advisory_xact_lock_shared(1718379892, 1)" // the first key is "flet"
	markWriter = "SELECT pg_advisory_xact_lock_shared(1718379892, 2)"

	// hasRoom takes the number of writers for each reader. Superusers have only the server's limit.
	hasRoom = `
		SELECT readers = 1 OR free + writers >= readers * $1 FROM (
			SELECT count(*) FILTER (WHERE objid = 1), count(*) FILTER (WHERE objid = 2) FROM pg_locks JOIN pg_stat_activity USING (pid)
			WHERE locktype = 'advisory' AND classid = 1718379892 AND objsubid = 2 AND usename = session_user
		) AS marked (readers, writers), (
			SELECT least(
				current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
					- coalesce(current_setting('reserved_connections', true)::int, 0) - count(*),
				(SELECT nullif(rolconnlimit, -1) FROM pg_roles WHERE rolname = session_user AND NOT rolsuper)
					- count(*) FILTER (WHERE usename = session_user),
				(SELECT nullif(datconnlimit, -1) FROM pg_database, pg_roles WHERE datname = current_database() AND rolname = session_user AND NOT rolsuper)
					- count(*) FILTER (WHERE datname = current_database()))
			FROM pg_stat_activity WHERE datname IS NOT NULL AND usename IS NOT NULL
		) AS limits (free)`

	gatePause = 250 * time.Millisecond // between the tries of a waiting reader, on average
)

var errNoRoom = errors.New("other readers need the remaining connections")

// gate admits the readers of a source in this process. Those that have to wait take turns, so that one asks the server and none starves.
type gate struct {
	turn    chan struct{} // has a value while a waiting reader tries to enter; capacity 1, never closed
	crowded time.Time     // when a try has last failed because of other readers; the turn guards it
	reading atomic.Int32
}

func newGate() *gate { return &gate{turn: make(chan struct{}, 1)} }

// enter returns a transaction that has adopted a snapshot. The caller must call leave, which closes it. Its task may need that many writers.
func (g *gate) enter(ctx context.Context, url string, snap snapshot, writers int) (reader session, leave func(), err error) {
	config, err := configure(url)
	if err != nil {
		return session{}, nil, err
	}
	err = errNoRoom
	if len(g.turn) == 0 {
		reader, err = g.try(ctx, config, snap, writers)
	}
	if mayPass(err) {
		reader, err = g.wait(ctx, config, snap, writers)
	}
	if err != nil {
		return session{}, nil, classify(err)
	}
	g.reading.Add(1)
	return reader, func() {
		reader.close()
		g.reading.Add(-1)
	}, nil
}

// mayPass reports whether a reader should wait after an error of try.
func mayPass(err error) bool {
	return err != nil && !isPermanent(err) && !errors.Is(err, connector.ErrPlanLost)
}

// wait tries until its patience ends. The time in which other readers work does not count, because their ends make room.
func (g *gate) wait(ctx context.Context, config *pgx.ConnConfig, snap snapshot, writers int) (session, error) {
	began := time.Now()
	defer background(ctx, keepAlive)()
	select {
	case g.turn <- struct{}{}:
		defer func() { <-g.turn }()
	case <-ctx.Done():
		return session{}, context.Cause(ctx)
	}
	for {
		reader, err := g.try(ctx, config, snap, writers)
		if errors.Is(err, errNoRoom) || code(err) == codeNoConnection && g.reading.Load() > 0 {
			g.crowded = time.Now()
		}
		if !mayPass(err) || min(time.Since(began), time.Since(g.crowded)) > taskPatience {
			return reader, err
		}
		if err := sleep(ctx, gatePause/2+rand.N(gatePause)); err != nil {
			return session{}, err
		}
	}
}

// keepAlive keeps a waiting task from counting as stuck. If the readers that it waits for are stuck, they are stopped.
func keepAlive(ctx context.Context) {
	for sleep(ctx, time.Second) == nil {
		connector.Alive(ctx)
	}
}

func (g *gate) try(ctx context.Context, config *pgx.ConnConfig, snap snapshot, writers int) (session, error) {
	reader, err := tryBegin(ctx, config, beginReader)
	if err != nil {
		return session{}, err
	}
	if err = snap.adopt(ctx, reader); err == nil {
		err = checkRoom(ctx, reader, writers)
	}
	if err != nil {
		reader.close()
		return session{}, err
	}
	return reader, nil
}

// checkRoom marks the reader before it counts, so that of two that start at once, at least one sees the other.
func checkRoom(ctx context.Context, reader session, writers int) error {
	if writers == 0 {
		return nil
	}
	if _, err := reader.Exec(ctx, markReader); err != nil {
		return err
	}
	var room bool
	if err := reader.QueryRow(ctx, hasRoom, writers).Scan(&room); err != nil || room {
		return err
	}
	return errNoRoom
}
