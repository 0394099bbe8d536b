// Package postgres reads and writes PostgreSQL. Read gets a table or a query in parallel from one snapshot. Write stages its records with
// binary COPY, and moves them into the table in one transaction, exactly once.
//
// Records are structs. Each field is the column that has its name, in any case, or the name in its fletch tag.
//
// A URL is a connection string of libpq without a password, such as postgres://user@host/database. The password comes from PGPASSWORD,
// ~/.pgpass or a service file.
//
// The package is built on the public interface of package connector alone. docs/guide/postgres.md is the guide.
package postgres
