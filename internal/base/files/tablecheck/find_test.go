package tablecheck_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

var outdated = refused(`"p=2/a.parquet" is not part of its current version`)

// TestPatterns names a table from above, and parts of it from below.
func TestPatterns(t *testing.T) {
	run(t, "Delta Lake", map[string]example{
		"warehouse": {updated.below("w/t/").with(appended.below("w/s/")).with(oneFile.below("w/plain/")), map[string]outcome{
			"": outdated, "w": outdated, "w/**/*.parquet": outdated, "w/*/*/*.parquet": outdated, "*/t/p=2/*": outdated,
			"w/t": outdated, "w/t/": outdated, "w/t/p=*/*": outdated, "w/t/p=2": outdated, "w/t/p=2/a*": outdated, "w/t/p=2/a.parquet": outdated,
			"w/t/p=1": reads(1), "w/t/*/b.parquet": reads(1), "w/t/p=2/b.parquet": reads(1), "w/*/*.parquet": reads(3), "w/plain": reads(1),
			"w/t/_delta_log": reads(3), "w/t/_delta_log/*.json": reads(3),
		}},
		"whole bucket": {updated, map[string]outcome{"": outdated, "p=2": outdated, "*/a.parquet": outdated}},
		"other layouts": {deltaLog().with(files{"Xy/a.parquet": "a", "t/any/where/a.parquet": "a"}).with(deltaLog().below("t/")), map[string]outcome{
			"Xy": refused(`"Xy/a.parquet"`), "t/any/where": refused(`"any/where/a.parquet"`),
		}},
		"missing in a part": {updated.without("p=2/a.parquet").without("p=2/b.parquet").below("t/"), map[string]outcome{
			"t/*/*.parquet": refused("was not found"), "t/*/a.parquet": reads(1), "t/p=1": reads(1),
		}},
		"text in a table": {updated.with(files{"notes.txt": "n"}).below("t/"), map[string]outcome{"t/notes.txt": reads(1), "t/*.txt": reads(1)}},
		"nested":          whole(appended.with(appended.below("inner/")), reads(4)),
		"no log":          whole(oneFile.with(files{"_delta_log/notes": "x", ".hoodie/config.json": "x", "_spark_metadata/notes": "x"}), reads(1)),
	})
	const name, why = "2026/01/f1-0_1-2-3_20260105093000123.parquet", "timeline"
	hudi := files{".hoodie/hoodie.properties": "hoodie.table.name=t", name: "a"}
	run(t, "Hudi", map[string]example{
		"table": {hudi.below("w/t/"), map[string]outcome{
			"w": refused(why), "w/t": refused(why), "w/*/*/*/*.parquet": refused(why), "w/t/2026/01": refused(why), "w/t/" + name: refused(why),
		}},
		"whole bucket": {hudi, map[string]outcome{"2026/01": refused(why)}},
	})
}

// TestConditions does not miss the live files in directories that a condition excludes, nor mind the outdated ones.
func TestConditions(t *testing.T) {
	store, _ := updated.inStore(t)
	for value, want := range map[int]outcome{1: reads(1), 2: outdated} {
		c, err := where.New("p", "=", []any{value})
		must(t, err)
		for _, pattern := range []string{updated.onDisk(t), store + account} {
			n, err := find(t, "parquetio.Read", plan.Input{Patterns: []string{pattern}, Where: []where.Condition{c}})
			want.check(t, "Delta Lake", n, err)
		}
	}
}

func TestLinksAndRelativeNames(t *testing.T) {
	root := updated.below("t/").with(appended.below("s/")).with(files{"links/other.parquet": "x", "blob": "b"}).without("s/b.parquet").onDisk(t)
	for link, target := range map[string]string{"part": "t/p=2", "links/a.parquet": "../t/p=2/a.parquet", "table": "s", "s/b.parquet": "../blob"} {
		must(t, os.Symlink(target, root+link))
	}
	t.Chdir(root + "part")
	for pattern, want := range map[string]outcome{
		".": outdated, "*": outdated, "a.parquet": outdated, "../p=1": reads(1),
		root + "part": outdated, root + "links": outdated, "file://" + root + "t": outdated, root + "table": reads(2), root + "s": reads(2),
	} {
		n, err := findParquet(t, pattern)
		want.check(t, "Delta Lake", n, err)
	}
}

// TestRequests counts the listings for inputs that are in no table.
func TestRequests(t *testing.T) {
	plain := files{"w/logs/a.txt": "a", "w/logs/metadata/b.txt": "b", "sales/a.parquet": "a"}
	for day := range 9 {
		plain[fmt.Sprintf("w/sales/day=%d/a.parquet", day)] = "a"
	}
	root, m := plain.inStore(t)
	for patterns, want := range map[string]int{
		"w/logs": 1, "w/logs/a.txt": 1, "w/*/*/*.txt": 2, "sales": 1,
		"w/sales": 1 + 2, "w/sales/*/*.parquet": 1 + 2, "w/sales/day=1": 1 + 4 + 2, "w/sales/day=1 w/sales/day=2 w/sales/day=3": 3 + 4 + 2,
	} {
		var in plan.Input
		for pattern := range strings.FieldsSeq(patterns) {
			in.Patterns = append(in.Patterns, root+pattern+account)
		}
		before := m.Requests()["List"]
		_, err := find(t, "", in)
		must(t, err)
		if got := m.Requests()["List"] - before; got != want {
			t.Errorf("%s: %d listings, want %d", patterns, got, want)
		}
	}
}

// TestLogIsReadOnce names two tables by turns, as each pattern does that reaches a table through a symbolic link.
func TestLogIsReadOnce(t *testing.T) {
	root, m := appended.below("s/").with(appended.below("t/")).inStore(t)
	_, err := findParquet(t, root+"s/a.parquet"+account, root+"t/a.parquet"+account, root+"s/b.parquet"+account, root+"t/b.parquet"+account)
	if got := m.Requests()["Get"]; err != nil || got != 2*3 {
		t.Errorf("read %d files of two logs with 3 each: %v", got, err)
	}
}

// TestEndOfPage lets a page of the listing end at each of the first objects in metadata/, which the pattern does not enter.
func TestEndOfPage(t *testing.T) {
	table := icebergTable(metadata(1)).with(files{"metadata/": "", "metadata/.keep": "", "metadata/0/notes": "x"}).below("w/t/")
	for i := range objecttest.PageKeys {
		table[fmt.Sprint("w/a", i)] = "x"
		root, _ := table.inStore(t)
		n, err := findParquet(t, root+"w/*/data/*/*.parquet"+account)
		refused("current snapshot has 1").check(t, "Iceberg", n, err)
	}
}

func TestRefusedRequests(t *testing.T) {
	root, m := updated.below("t/").inStore(t)
	failure := fault.WithClass(fault.User, errors.New("access denied"))
	m.Fail = func(_, key string) error {
		if !strings.HasPrefix(key, "t/p=2") && key != "t" {
			return failure
		}
		return nil
	}
	n, err := findParquet(t, root+"t/p=2"+account)
	reads(2).check(t, "", n, err)
	// Here the listing has shown that there is a log.
	n, err = findParquet(t, root+"t"+account)
	refused("access denied").check(t, "Delta Lake", n, err)
	// An outage is no answer.
	failure = errors.New("no connection")
	_, err = findParquet(t, root+"t/p=2"+account)
	faulttest.Want(t, err, fault.Retryable, "no connection")
}

// TestTablesAsFiles reads outdated files, but still no metadata.
func TestTablesAsFiles(t *testing.T) {
	tables := updated.below("delta/").with(icebergTable(metadata(1)).below("iceberg/"))
	store, _ := tables.inStore(t)
	for _, pattern := range []string{tables.onDisk(t), store + account} {
		n, err := find(t, "", plan.Input{Patterns: []string{pattern}, TablesAsFiles: true})
		reads(3+2).check(t, "", n, err)
	}
}

// TestLargeLog refuses a log by its size, before it reads it.
func TestLargeLog(t *testing.T) {
	root := appended.onDisk(t)
	must(t, os.Truncate(root+commit(2), 1<<40))
	n, err := findParquet(t, root)
	refused("128 MiB").check(t, "Delta Lake", n, err)
}

// lister is a provider of a user, which can only list directories and open files.
type lister struct{ files }

func (l lister) List(_ context.Context, dir string) (found []provider.Info, _ error) {
	for name, text := range l.files {
		if strings.HasPrefix(name, dir+"/") {
			found = append(found, provider.Info{Name: name, Size: int64(len(text))})
		}
	}
	return found, nil
}

func (l lister) Open(_ context.Context, name string) (provider.File, error) {
	return struct {
		*strings.Reader
		io.Closer
	}{strings.NewReader(l.files[name]), io.NopCloser(nil)}, nil
}

func TestOtherProvider(t *testing.T) {
	root := fmt.Sprint("own", schemes.Add(1), "://host/")
	provider.Register(strings.TrimSuffix(root, "://host/"), lister{updated.below(root + "t/").with(appended.below(root + "s/"))})
	for pattern, want := range map[string]outcome{"t": outdated, "s": reads(2)} {
		n, err := findParquet(t, root+pattern)
		want.check(t, "Delta Lake", n, err)
	}
}

// TestMarkers leaves out the empty files that stand for directories.
func TestMarkers(t *testing.T) {
	run(t, "", map[string]example{"markers": {
		files{
			"t/p=1/a.parquet": "a", "t/p=1_$folder$": "", "t/p=1/q_$folder$": "", "t/p=2": "", "t/p=2.5": "", "t_$folder$": "",
			"data/p=3": "x", "data/p=4.txt": "", "data/x_$folder$": "x", "data/empty": "",
		},
		map[string]outcome{"t": reads(1), "t/**": reads(1), "t/p=*/**": reads(1), "t/p=2": reads(1), "data": reads(4)},
	}})
}

func TestTableFormat(t *testing.T) {
	const commit = "/_delta_log/00000000000000000007.json"
	all := files{
		"d" + commit: "{}", "d/p=1/a.parquet": "a", "i/metadata/v1.metadata.json": `{"format-version":2}`, "plain/metadata/1.metadata.json": "{}",
		"both" + commit: "{}", "both/metadata/v1.metadata.json": `{"format-version":2}`, "hudi" + commit: "{}", "hudi/.hoodie/hoodie.properties": "a",
	}
	store, _ := all.inStore(t)
	disk := all.onDisk(t)
	for root, options := range map[string]string{disk: "", "file://" + disk: "", store: account} {
		for name, want := range map[string]string{
			"d": "delta", "d/": "delta", "i": "iceberg", "both": "delta", "hudi": "", "plain": "", "none": "", "": "", "d/*": "", "d/p=1": "", "d/p=1/a.parquet": "",
		} {
			if got, err := listing.TableFormat(t.Context(), root+name+options); got != want || err != nil {
				t.Errorf("%s: %q, %v; want %q", root+name, got, err, want)
			}
		}
	}
}
