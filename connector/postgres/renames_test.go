//go:build integration

package postgres

import (
	"errors"
	"testing"

	"fletch/connector"
)

func TestRenamesLoseThePlan(t *testing.T) {
	t.Parallel()
	const swap = "ALTER SCHEMA live RENAME TO old; ALTER SCHEMA next RENAME TO live; ALTER SCHEMA old RENAME TO next"
	d, query := newDatabase(t), Query("SELECT * FROM live.t")
	url := d.url + "&search_path=next,live"
	for name, c := range map[string]struct {
		from   Relation
		change string
		lost   bool
	}{
		"query":       {query, swap, true},
		"table":       {Table("live.t"), swap, true},
		"both tables": {Query("SELECT * FROM live.t EXCEPT SELECT * FROM next.t"), swap, true},
		"function":    {Query("SELECT * FROM public.f()"), swap, true},
		"new schema":  {query, "ALTER SCHEMA live RENAME TO old; CREATE SCHEMA live; CREATE TABLE live.t AS TABLE next.t", true},
		"no schema":   {query, "ALTER SCHEMA live RENAME TO old", true},
		"search path": {Table("parted"), "ALTER TABLE next.t RENAME TO parted", true},
		"attached":    {Query("SELECT * FROM live.parted"), "ALTER TABLE live.parted ATTACH PARTITION next.t DEFAULT", true},
		"new partition": {
			Query("SELECT * FROM live.parted"), "CREATE TABLE live.more (LIKE live.parted); ALTER TABLE live.parted ATTACH PARTITION live.more DEFAULT", false,
		},
		"new index":    {query, "CREATE INDEX ON live.t (id)", false},
		"other schema": {query, "ALTER SCHEMA next RENAME TO old", false},
	} {
		t.Run(name, func(t *testing.T) {
			d.in(t).exec("DROP SCHEMA IF EXISTS live, next, old CASCADE", "CREATE SCHEMA live", "CREATE SCHEMA next",
				"CREATE TABLE live.t (id bigint, name text)", insertItems("live.t", 1, 40), "CREATE TABLE next.t (LIKE live.t)", insertItems("next.t", 101, 140),
				"CREATE TABLE live.parted (LIKE live.t) PARTITION BY RANGE (id)", "CREATE TABLE live.part PARTITION OF live.parted FOR VALUES FROM (1) TO (100)",
				insertItems("live.parted", 1, 40),
				"CREATE OR REPLACE FUNCTION public.f() RETURNS TABLE (id bigint, name text) STABLE LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE live.t; END'")
			p := planItems(t, url, c.from, SplitBy("id"), Connections(2))
			p.expect(2, 21, items(1, 40))
			if d.in(t).exec(c.change); !c.lost {
				p.expect(2, 21, items(1, 40))
			} else if _, err := p.read(0); !errors.Is(err, connector.ErrPlanLost) {
				t.Errorf("got %v, want a lost plan", err)
			}
		})
	}
}
