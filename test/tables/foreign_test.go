//go:build spark

package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/sink"
)

// order is a row of the tables that Spark creates. They have its columns in another order, with other types, and one more.
type order struct {
	ID    int64     `fletch:"id"`
	Shop  string    `fletch:"shop"`
	Fee   money     `fletch:"fee"`
	Price money     `fletch:"price"`
	Total money     `fletch:"total"`
	Seen  time.Time `fletch:"seen"`
	Route []point   `fletch:"route"`
}

const (
	createOrders = `create table $t (note string, route array<struct<x: int, label: string>>, seen timestamp_ntz, total decimal(20, 2),
		price decimal(12, 2), fee decimal(5, 2), shop string, id int not null) using $format `
	insertOrders = `insert into $t select 'Spark', array(struct(id, null)), timestamp_micros(id - 15), id - 15, id - 15, id - 15, 'é ' || id % 3, id from range(10)`
)

// orders returns ten rows, by the same rule as insertOrders.
func orders(first int64) (all []order) {
	for id := first; id < first+10; id++ {
		m := engine.DecimalOf[money](id - 15)
		all = append(all, order{id, fmt.Sprint("é ", id%3), m, m, m, time.UnixMicro(id - 15).UTC(), []point{{X: int32(id)}}})
	}
	return all
}

// testForeign has Fletch and Spark take turns in changing tables that Spark has created.
func (e *engines) testForeign(t *testing.T) {
	const byShop, checkpoints = "partitioned by (shop) ", "tblproperties (delta.checkpointInterval = 1, "
	for _, c := range []struct {
		name, clauses  string
		changes, holds []string
		unable         []string // readers that fail before Fletch has written
	}{
		{
			name: "iceberg deletes", clauses: byShop + "tblproperties (write.delete.mode = 'merge-on-read', write.update.mode = 'merge-on-read')",
			changes: []string{"alter table $t create branch audit", "delete from $t.branch_audit where id = 5"},
			holds:   []string{"select sum(id) = 40 from $t.branch_audit", "select count(*) > 0 from $t.all_delete_files"},
		},
		{
			name: "iceberg upgraded", clauses: byShop + "tblproperties ('format-version' = 1)",
			changes: []string{"alter table $t set tblproperties ('format-version' = 2)", "alter table $t drop column note", "alter table $t alter column id type bigint"},
		},
		{
			name: "iceberg evolved", clauses: "partitioned by (shop, fee) tblproperties ('format-version' = 1)",
			changes: []string{"alter table $t drop partition field shop", "alter table $t set tblproperties ('format-version' = 2)",
				"alter table $t add partition field seen", "alter table $t add partition field bucket(4, total)"},
		},
		{
			name: "delta names", clauses: byShop + checkpoints + "delta.columnMapping.mode = 'name', delta.enableChangeDataFeed = true)",
			unable: []string{"delta-rs dataset", "DuckDB"}, // DuckDB returns nulls for mapped partition columns
			holds:  []string{`select sum(if(_change_type in ('insert', 'update_postimage'), id, -id)) = 109 from table_changes('$t', 0)`},
		},
		{
			name: "delta ids", clauses: "partitioned by (fee, seen) " + checkpoints + "delta.columnMapping.mode = 'id')",
			changes: []string{"alter table $t drop column note", "alter table $t add column remark string first"},
			unable:  []string{"delta-rs dataset", "DuckDB"},
		},
		{
			name: "delta vectors", clauses: byShop + checkpoints + "delta.enableDeletionVectors = true, delta.enableRowTracking = true, delta.enableInCommitTimestamps = true)",
			holds:  []string{"select count(distinct _metadata.row_id) = count(*) from $t"},
			unable: []string{"delta-rs dataset"},
		},
		{name: "delta clustered", clauses: "cluster by (fee, seen) " + checkpoints + "delta.enableDeletionVectors = true)", unable: []string{"delta-rs dataset"}},
		{name: "delta sidecars", clauses: byShop + "tblproperties (delta.checkpointPolicy = 'v2', delta.checkpointInterval = 2)", unable: []string{"delta-rs dataset"}},
	} {
		e.withTable(t, c.name, func(x *target) {
			x.sql(slices.Concat([]string{createOrders + c.clauses, insertOrders}, c.changes, []string{"delete from $t where id < 2"})...)
			x.withoutReaders(c.unable...)
			want := orders(0)[2:]
			allRead(x, want)

			x.check(put(x, orders(10)))
			want = append(want, orders(10)...)
			allRead(x, want)
			x.sql("update $t set id = -id where fee = -5 and price = -5 and total = -5 and seen = timestamp_ntz '1969-12-31 23:59:59.999995'")
			want[8].ID = -10

			if next := want[1]; strings.HasPrefix(c.clauses, byShop) {
				x.check(put(x, []order{next}, x.partitions))
				want = append(slices.DeleteFunc(want, func(o order) bool { return o.Shop == next.Shop }), next)
			} else {
				want = want[1:]
				x.check(put(x, want, sink.Replace()))
			}
			for _, query := range c.holds {
				x.holds(query)
			}
			if !x.query.isIceberg {
				x.trimLog()
			}
			allRead(x, want)

			x.maintain()
			x.check(put(x, orders(20)))
			allRead(x, append(want, orders(20)...))
			x.check(put(x, orders(30), sink.Replace()))
			allRead(x, orders(30))
		})
	}
}

// testRules checks that Fletch recognizes rules as Spark stores them.
func (e *engines) testRules(t *testing.T) {
	const create = "create table $t (id bigint, other bigint) using $format "
	for _, c := range []struct {
		name, refusal string
		create        func(*target)
	}{
		{"delta constraint", "CHECK constraint", func(x *target) { x.sql(create, "alter table $t add constraint positive check (id > 0)") }},
		{"delta generated", "generated column", func(x *target) { x.call("create_generated", x.root, "generatedAlwaysAs", "id + 1") }},
		{"delta identity", "identity column", func(x *target) { x.call("create_generated", x.root, "generatedAlwaysAsIdentity") }},
		{"delta default", "has a default", func(x *target) {
			x.sql(create+"tblproperties (delta.feature.allowColumnDefaults = 'supported')", "alter table $t alter column other set default 1")
		}},
		{"delta appends", "delta.appendOnly", func(x *target) { x.sql(create + "tblproperties (delta.appendOnly = true)") }},
		{"iceberg 1", "only version 2", func(x *target) { x.sql(create + "tblproperties ('format-version' = 1)") }},
		{"iceberg 3", "only version 2", func(x *target) { x.sql(create + "tblproperties ('format-version' = 3)") }},
	} {
		e.withTable(t, c.name, func(x *target) {
			c.create(x)
			if err := put(x, []struct{ ID int64 }{{1}}, sink.Replace()); err == nil || !strings.Contains(err.Error(), c.refusal) {
				x.t.Errorf("got the error %v, want %q", err, c.refusal)
			}
		})
	}
}
