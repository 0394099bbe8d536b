// Package postgres reads and writes PostgreSQL. Read gets a table or a query in parallel from one snapshot. Write
// stages its records with binary COPY, and moves them into the table in one transaction, exactly once. The package is
// built on the public interface of package connector alone. docs/guide/postgres.md is the guide, and has the type
// mapping.
//
// Records are structs. Each field is the column that has its name, in any case, or the name in its fletch tag. Embedded
// structs are flattened.
//
// # Connections
//
// A URL is a connection string of libpq without a password, such as postgres://user@host/database. The password comes
// from PGPASSWORD, or from ~/.pgpass or a service file if the job can read them on every worker. Use these files for
// servers with different passwords. Workers don't see your shell's PG variables: put the values in the URL, or use
// --env.
//
// The connector disables statement_timeout in its transactions, and cancels its statements when the job ends. Its
// application_name is fletch. Tasks wait up to two minutes for a full or restarting server.
//
// # Values that don't fit
//
// Reading fails on an integer out of range, a NULL in a field that can't hold it, an infinite date, or too many decimal
// places.
//
// In writing, a record fails if it has a NUL byte, invalid UTF-8, JSON or UUID, an unknown enum label, NULL for a NOT
// NULL column, or a value that is too long, large or precise. Trailing spaces count towards the length of a varchar,
// and char pads with spaces. In a database that is not UTF-8, tasks identify unsupported characters only for LATIN1,
// LATIN2, LATIN9 and WIN1250 to WIN1252.
//
// What only the server can judge fails the commit: text that a type such as inet can't parse, or the interval "1500 ms"
// for interval(0). In a composite type, an interval with a precision must be spelled like "1 year 2 mons 3 days
// 04:05:06".
//
// A top-level JSON null is preserved by json.RawMessage and string. Other types read it like NULL. That fails the job
// if it writes a field of that type to a connector, because the value would become NULL.
//
// If the server does not identify the row that fails a commit, the connector repeats the statements once to find it,
// and rolls back. That takes as long as the commit did, and advances sequences. It does not work for AFTER triggers,
// foreign keys or deferred constraints. For the last two, grant SELECT.
//
// # Locks
//
// Planning, the initial checks, the commit and the clean-up wait for a lock for two seconds, or for the URL's
// lock_timeout, and are then retried. Naming the blocking session takes another connection, and its state shows only
// for the same user, or with pg_read_all_stats.
//
// A job that waits can be cancelled. A commit that is moving rows is not interrupted, and holds their locks. While the
// blocker lasts, rows are moved again at most once a minute. If the job is frozen or disconnected, the server ends its
// transaction after one lease term, so that the next try can take the locks.
package postgres
