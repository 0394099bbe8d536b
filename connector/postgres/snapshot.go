package postgres

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"fletch/connector"
)

// The holder is the transaction that exports a source's snapshot, which lasts as long as the holder does. It is READ COMMITTED, so that it
// can take the snapshot after its locks: to a snapshot from before a TRUNCATE or a rewrite, the table is empty. The server ends a holder
// whose process has stopped.
const (
	beginHolder = `BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY;
		SET LOCAL idle_in_transaction_session_timeout = '5min'; SET LOCAL DateStyle = ISO; SET LOCAL extra_float_digits = 3`
	beginReader = `BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY;
		SET LOCAL lock_timeout = '2min'; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL synchronize_seqscans = off;
		SET LOCAL extra_float_digits = 3`

	holderInterval = time.Second // between the holder's checks for waiting locks
	holderPatience = 3           // checks in a row
)

// snapshot is an exported snapshot.
type snapshot struct {
	Name string
	// Token is the random key of an advisory lock of the holder. A restarted server uses names again, but nobody has this lock there.
	Token int64
}

func exportSnapshot(ctx context.Context, holder session) (snapshot, error) {
	s := snapshot{Token: rand.Int64()}
	err := holder.QueryRow(ctx, "SELECT pg_export_snapshot() FROM pg_advisory_xact_lock($1)", s.Token).Scan(&s.Name)
	return s, err
}

// hold keeps a holder open until ctx ends, or until a statement such as ALTER TABLE has waited too long for its locks. Readers queue behind
// that statement, and the holder waits for the readers: a deadlock that the server can't see, which would also stop all other users of the table.
func hold(ctx context.Context, holder session) {
	defer holder.close()
	for waited := 0; waited < holderPatience; {
		if sleep(ctx, holderInterval) != nil {
			return
		}
		var blocks bool
		err := holder.QueryRow(ctx, `
			SELECT EXISTS (SELECT FROM pg_locks WHERE CASE WHEN locktype = 'relation' AND NOT granted THEN pg_backend_pid() = ANY (pg_blocking_pids(pid)) END)`).Scan(&blocks)
		if err != nil {
			return // readers report the loss
		}
		if waited++; !blocks {
			waited = 0
		}
	}
}

// adopt makes a transaction see the snapshot. It must precede all queries, and verify must follow it.
func (s snapshot) adopt(ctx context.Context, reader session) error {
	_, err := reader.Exec(ctx, "SET TRANSACTION SNAPSHOT '"+strings.ReplaceAll(s.Name, "'", "''")+"'")
	// The code depends on the version, on how the holder has ended, and on whether another database uses the name now.
	if isPermanent(err) {
		return fmt.Errorf("%w: its snapshot has ended: %s", connector.ErrPlanLost, err.Error())
	}
	return err
}

// verify checks that the holder is still there, after the reader has taken its own locks. Then the name was the holder's, and no table has
// been rewritten since, which would move its rows to other pages.
func (s snapshot) verify(ctx context.Context, reader session) error {
	var gone bool
	if err := reader.QueryRow(ctx, "SELECT pg_try_advisory_xact_lock_shared($1)", s.Token).Scan(&gone); err != nil || !gone {
		return err
	}
	return fmt.Errorf("%w: its snapshot has ended", connector.ErrPlanLost)
}
