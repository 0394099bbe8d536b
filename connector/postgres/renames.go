package postgres

import (
	"context"
	"fmt"

	"fletch/connector"
)

const (
	firstUserOID = "16384"
	// ownLocks is a query for the relations that this transaction has used, without the system's.
	ownLocks = "SELECT relation FROM pg_locks WHERE locktype = 'relation' AND pid = pg_backend_pid() AND relation >= " + firstUserOID
)

// verifyNames returns ErrPlanLost if a table that the reader has used is not the one that had its name in the snapshot. The server resolves
// names with the latest catalog, and no lock of a reader keeps a schema from being renamed. A query of pg_class sees the snapshot, and
// pg_identify_object the latest catalog. It skips the relations of an earlier call, and returns those of this one.
//
// A new partition has no rows in the snapshot. An attached one has, but the ranges of a table leave it out if the user may read tableoid.
func (sel *selection) verifyNames(ctx context.Context, reader session, skip []uint32) (verified []uint32, err error) {
	ancestors := "pg_partition_ancestors(id)"
	if reader.version() < 12 { // where a partition can't be attached to a table that is being read
		ancestors = "unnest('{}'::oid[]) AS relid"
	}
	var changed *string
	err = reader.QueryRow(ctx, `
		WITH locked (id) AS (`+ownLocks+`)
		SELECT array_agg(id), min(latest.identity) FILTER (WHERE
			latest.type IN ('table', 'view', 'materialized view', 'foreign table') AND id <> ALL (coalesce($1::oid[], '{}')) AND CASE
				WHEN NOT EXISTS (SELECT FROM `+ancestors+` WHERE relid <> id AND relid IN (TABLE locked))
					THEN c.oid IS NULL OR n.oid IS NULL OR latest.identity <> quote_ident(nspname) || '.' || quote_ident(relname)
				WHEN $2::oid IN (SELECT relid FROM `+ancestors+`) AND has_table_privilege($2::oid, 'SELECT') THEN false
				ELSE c.oid IS NOT NULL AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = id AND inhparent IN (TABLE locked))
			END)
		FROM locked CROSS JOIN pg_identify_object('pg_class'::regclass, id, 0) latest
			LEFT JOIN pg_class c ON c.oid = id LEFT JOIN pg_namespace n ON n.oid = relnamespace`, skip, sel.table.oid).Scan(&verified, &changed)
	if err == nil && changed != nil {
		err = fmt.Errorf("%w: %s has been renamed, replaced or attached since the snapshot", connector.ErrPlanLost, *changed)
	}
	return verified, err
}
