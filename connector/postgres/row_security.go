package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// The commands of policies, as pg_policy has them.
const (
	policySelect = "r"
	policyUpdate = "w"
	policyDelete = "d"
)

// allowsAll returns a condition in SQL: the policies of a table give a role all rows for a command. It is false unless that is certain.
// The table and the role are expressions for OIDs.
func allowsAll(table, role, command string) string {
	return fmt.Sprintf(`(
		SELECT coalesce(bool_or(polpermissive AND qual = 'true') AND bool_and(polpermissive OR coalesce(qual, 'true') = 'true'), false)
		FROM pg_policy, pg_get_expr(polqual, polrelid) qual
		WHERE polrelid = %s AND polcmd IN ('*', '%s')
			AND EXISTS (SELECT FROM unnest(polroles) member WHERE CASE WHEN member = 0 THEN true ELSE pg_has_role(%s, member, 'USAGE') END))`, table, command, role)
}

const currentRole = "(SELECT oid FROM pg_roles WHERE rolname = current_user)"

// reachesAll returns a condition in SQL: the user's command reaches all rows of the table whose OID is $1.
func reachesAll(command string) string {
	return "(NOT row_security_active($1::oid) OR " + allowsAll("$1", currentRole, command) + ")"
}

// seesAll reports whether the user may count all rows.
func (t table) seesAll(ctx context.Context, tx session) (all bool, err error) {
	query := "SELECT has_any_column_privilege($1::oid, 'SELECT') AND " + reachesAll(policySelect)
	err = tx.QueryRow(ctx, query, t.oid).Scan(&all)
	return all, err
}

// checkReplace fails if Replace would change other tables, or if row-level security could keep a row from it. The rows
// themselves prove nothing, as the user may not see them.
func (t *target) checkReplace(ctx context.Context, tx session) error {
	if err := t.checkCascades(ctx, tx); err != nil {
		return err
	}
	var all bool
	if err := tx.QueryRow(ctx, "SELECT "+reachesAll(policyDelete), t.oid).Scan(&all); err != nil || all {
		return err
	}
	return refuse("row-level security may keep Replace from deleting all rows of %s: the user needs BYPASSRLS, or a policy FOR DELETE USING (true) "+
		"and no restrictive one", t.name)
}

// checkEmptied fails unless the DELETE of Replace has left no row. Policies, triggers and rules can keep rows without an error.
func (t *target) checkEmptied(ctx context.Context, tx session) error {
	if err := t.checkReplace(ctx, tx); err != nil {
		return err
	}
	// In a trigger's type, 8 is DELETE, and 3 is before each row. The triggers of foreign keys are internal.
	var reacts, vetoes, visible, left bool
	err := tx.QueryRow(ctx, `
		SELECT count(*) > 0, coalesce(bool_or(vetoes), false), has_any_column_privilege($1::oid, 'SELECT') AND `+reachesAll(policySelect)+` FROM (
			SELECT tgtype & 3 = 3 FROM pg_trigger WHERE tgrelid IN (`+t.members()+`) AND tgtype & 8 = 8 AND NOT tgisinternal AND tgenabled <> 'D'
			UNION ALL SELECT is_instead FROM pg_rewrite WHERE ev_class = $1 AND ev_type = '4' AND ev_enabled <> 'D'
		) AS reactions (vetoes)`, t.oid).Scan(&reacts, &vetoes, &visible)
	switch {
	case err != nil || !reacts || !visible && !vetoes:
		return err
	case !visible:
		return refuse("a trigger or a rule may keep Replace from deleting all rows of %s: to check that, the user needs SELECT on all of its rows", t.name)
	}
	if err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+t.name+")").Scan(&left); err != nil || !left {
		return err
	}
	return refuse("a trigger or a rule has kept Replace from deleting all rows of %s: disable it, "+
		"or use Upsert without --rebuild", t.name)
}

// refusePolicies makes the server refuse a statement to which any policy applies, even in a view or a function.
const refusePolicies = "SET LOCAL row_security = off"

const visibleAdvice = "add the option postgres.VisibleRows() to accept that, or give the user BYPASSRLS"

// explainPolicy adds advice to an error that refusePolicies has caused.
func explainPolicy(err error) error {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok && server.Routine == "check_enable_rls" {
		return fmt.Errorf("%w: %s", err, visibleAdvice)
	}
	return err
}

// checkAllVisible fails if row-level security may hide rows from the statement, whose tables must be locked. It can't
// see what functions will read.
func (sel *selection) checkAllVisible(ctx context.Context, in session) (noPolicy bool, _ error) {
	if _, err := in.Exec(ctx, "SAVEPOINT policies; "+refusePolicies); err != nil {
		return false, err
	}
	_, probe := in.Exec(ctx, "EXPLAIN "+sel.statement("true"), sel.args...)
	if probe != nil && code(probe) != codeNoPrivilege {
		return false, probe
	}
	if _, err := in.Exec(ctx, "ROLLBACK TO policies; RELEASE policies"); err != nil || probe == nil {
		return true, err
	}
	return false, checkLockedVisible(ctx, in)
}

// checkLockedVisible fails if row-level security may hide rows of a table that the transaction has used. A view may
// read with its owner's policies. A partition has those of the table that the statement names.
func checkLockedVisible(ctx context.Context, in session) error {
	tables, err := list[string](ctx, in, `
		WITH locked AS (SELECT * FROM pg_class WHERE oid IN (`+ownLocks+`))
		SELECT DISTINCT c.oid::regclass::text
		FROM locked c, (SELECT `+currentRole+` UNION SELECT relowner FROM locked WHERE relkind = 'v' AND oid >= `+firstUserOID+`) AS reader (id)
		WHERE c.relrowsecurity AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = c.oid AND inhparent IN (SELECT oid FROM locked))
			AND NOT EXISTS (SELECT FROM pg_roles WHERE oid = reader.id AND (rolsuper OR rolbypassrls))
			AND (c.relforcerowsecurity OR NOT pg_has_role(reader.id, c.relowner, 'USAGE')) AND NOT `+allowsAll("c.oid", "reader.id", policySelect)+`
		ORDER BY 1`)
	if err != nil || len(tables) == 0 {
		return err
	}
	return refuse("row-level security may hide rows of %.500s: %s", strings.Join(tables, ", "), visibleAdvice)
}
