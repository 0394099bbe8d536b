//go:build integration

package main

import (
	"testing"

	"go.uber.org/goleak"

	"fletch/local"
	"fletch/test/servers"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCopiesRows(t *testing.T) {
	server := servers.Postgres(t)
	t.Setenv("PGPASSWORD", server.Password)
	_, err := server.SQL(t.Context(), "CREATE TABLE a (id bigint, name text)", "CREATE TABLE b (LIKE a)", "INSERT INTO a VALUES (1, 'one'), (2, NULL)")
	if err != nil {
		t.Fatal(err)
	}
	job, err := Job([]string{"--url", server.URL("postgres"), "--from", "a", "--to", "b"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	if got, err := server.SQL(t.Context(), "SELECT id, quote_nullable(name) FROM b ORDER BY id"); err != nil || got != "1|'one'\n2|NULL" {
		t.Errorf("got %q, %v", got, err)
	}
}
