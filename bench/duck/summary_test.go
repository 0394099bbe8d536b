//go:build integration

package duck

import (
	"path/filepath"
	"testing"

	"fletch/bench/contest"
)

// summaryOf returns the file with the summary of a query over a small table.
func summaryOf(t *testing.T, query string) string {
	t.Helper()
	const table = `with t as (
		select i as id, [i, 9] as list, make_timestamp(i) as ts, i / 3 as price, i / 7 as score from range(4) r(i)) `
	dir := t.TempDir()
	result, summary := filepath.Join(dir, "result"), filepath.Join(dir, "summary.csv")
	err := write(t.Context(), table+query, "format parquet, partition_by id", Config{Output: result, Cores: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := Summary(t.Context(), result, []string{"score"}, Config{Output: summary, Cores: 1}); err != nil {
		t.Fatal(err)
	}
	return summary
}

func TestSummary(t *testing.T) {
	judge := contest.Answer{Want: summaryOf(t, "from t"), Floats: []string{"floats"}}
	for query, same := range map[string]bool{
		"select score, price as Price, ts::timestamp_ns as ts, list, id from t order by id desc": true,

		"select * replace (score + 1e-14 as score) from t":            true,
		"select * replace (price + 1e-14 as price) from t":            false,
		"select * replace (score + 1e-6 as score) from t":             false,
		"select * replace ((3 - id) / 7 as score) from t":             false,
		"select * replace (3 - id as id) from t":                      false,
		"select * replace ([9, id] as list) from t":                   false,
		"select * replace (ts + interval 1 microsecond as ts) from t": false,
		"from t where id > 0":                                         false,
	} {
		if err := judge.Check(summaryOf(t, query)); (err == nil) != same {
			t.Errorf("%s: error %v", query, err)
		}
	}
}
