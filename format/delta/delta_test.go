package delta

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// history has the commits after version 0, which adds the file a.
type history struct {
	want    string
	commits []string
}

func after(want string, commits ...string) history { return history{want, commits} }

func (h history) apply(l lake) {
	for i, text := range h.commits {
		l.commit(i+1, text)
	}
}

func TestReplay(t *testing.T) {
	narrowed := `"delta.typeChanges":[{"fromType":"double","toType":"long"}]`
	deep := strings.Repeat(`{"type":"array","elementType":`, 60) + `"long"` + strings.Repeat("}", 60)
	for name, h := range map[string]history{
		"removed":             after("[3 4]", add("b"), remove("a")),
		"added again":         after("[1 2]", remove("a"), add("a"), add("a"), remove("a")+add("a")),
		"spellings":           after("[5 6]", add("file://ROOT/"+c)+add("file:ROOT/b"), remove("ROOT/a")+remove("./%62")),
		"vector replaced":     after("[1]", add("a", without(0))+remove("a"), remove("a", without(0))+add("a", without(1))),
		"other vector":        after("[1 2]", remove("a", without(0))),
		"vector, no remove":   after("[2]", add("a", without(0))),
		"relative vector":     after("[2]", add("a", vectorAt("u", "xyHelloWorldHelloWorld", 0))),
		"absolute vector":     after("[2]", add("a", vectorAt("p", "file:ROOT/a%20vector", 0))),
		"unknown storage":     after(`storage type "x"`, add("a", vectorAt("x", "", 0))),
		"invalid vector":      after("can't be decoded", add("a", vectorAt("i", "#####", 0))),
		"two vectors":         after("two deletion vectors", add("b")+add("b", without(0))),
		"added and removed":   after("both added and removed", add("b")+remove("b")),
		"unknown actions":     after("[1 2]", info(`"timestamp":"noon"`)+"\n"+`{"cdc":{"path":"b"}}`),
		"gap":                 after("commit 1 is not in the log", missing, add("b")),
		"truncated":           after("01.json: line 2", add("b")+add(c)[:20]),
		"empty":               after("is empty", ""),
		"long line":           after("a line has more", strings.Repeat(" ", maxLineBytes+1)),
		"no size":             after("has no size", `{"add":{"path":"b"}}`),
		"invalid path":        after("not a URI", remove("%")),
		"reader version":      after("reader version 4", `{"protocol":{"minReaderVersion":4}}`),
		"reader feature":      after(`"teleport"`, features("teleport", "")),
		"dropped feature":     after("[1 2]", features("teleport", ""), features("typeWidening-preview", "")),
		"catalog":             after(`"catalogManaged"`, features("catalogManaged", "")),
		"coordinator":         after(`"coordinatedCommits-preview"`, features("v2Checkpoint", "coordinatedCommits-preview")),
		"format":              after(`"orc"`, strings.Replace(create, "parquet", "orc", 1)),
		"mapping mode":        after(`mode "place"`, meta("place", id)),
		"no physical name":    after("no physical name", meta("name", id)),
		"no field IDs":        after("no field IDs", meta("id", column("id", "long", physical("id", 1)))),
		"unknown type":        after("unsupported type cube", meta("", column("id", "cube"))),
		"unknown change":      after("from double to long", meta("", column("id", "long", narrowed))),
		"unread columns":      after("[1 2]", meta("", id+","+column("x", "cube")+","+column("y", "long", narrowed)+","+column("z", "void"))),
		"deep":                after("levels deep", meta("", column("id", deep))),
		"mapped partition":    after("[7 7]", meta("name", column("id", "long", physical("p", 1)), "id")+add("a", `,"partitionValues":{"id":"8","p":"7"}`)),
		"invalid partition":   after("partition value", meta("", id, "id")+add("a", `,"partitionValues":{"id":"x"}`)),
		"unread partition":    after("[1 2]", meta("", id+","+column("p", "date"), "p")+add("a", `,"partitionValues":{"p":"x"}`)),
		"no partition column": after(`partition column "p"`, meta("", id, "p")),
	} {
		t.Run(name, func(t *testing.T) {
			l, bitmap := newLake(t, create+add("a")), bitmapOf(0)
			stored := string(binary.BigEndian.AppendUint32(append([]byte{1, 0, 0, 0, byte(len(bitmap))}, bitmap...), crc32.ChecksumIEEE(bitmap)))
			l.write("xy/deletion_vector_864fd26f-b559-f75b-864f-d26fb559f75b.bin", stored)
			l.write("a vector", stored)
			h.apply(l)
			expect(t, l.ids(), h.want)
		})
	}
	expect(t, newLake(t).ids(), "no Delta Lake table")
	expect(t, newLake(t, meta("", id)).ids(), "no protocol")
	expect(t, newLake(t, features("v2Checkpoint", "")).ids(), "no metaData")
	expect(t, must(locate("s3://bucket/table", "/other/a")), "s3://bucket/other/a")
}

func TestCheckpoints(t *testing.T) {
	l, adds := newLake(t), add("a")+add("b", without(0))
	head, files, whole := l.checkpoint(t, create), l.checkpoint(t, adds), l.checkpoint(t, create+adds)
	v2 := create + fmt.Sprintf(`{"sidecar":{"path":"s%%201.parquet","sizeInBytes":%d}}`, len(files))
	part := func(i, n int) string { return fmt.Sprintf("%010d.%010d.parquet", i, n) }
	type parts = map[string]string
	for name, test := range map[string]struct {
		parts
		want string
	}{
		"classic":         {parts{"parquet": whole}, "[4 5 6]"},
		"multi-part":      {parts{part(1, 2): files, part(2, 2): head, part(1, 3): head, part(3, 3): head}, "[4 5 6]"},
		"incomplete":      {parts{part(1, 2): head, part(2, 3): files, "parquet": ""}, "no complete checkpoint"},
		"V2 as JSON":      {parts{"uuid.json": v2}, "[4 5 6]"},
		"V2 as Parquet":   {parts{"uuid.parquet": l.checkpoint(t, v2)}, "[4 5 6]"},
		"two":             {parts{"parquet": whole, "uuid.json": l.expand(create + adds)}, "[4 5 6]"},
		"missing sidecar": {parts{"uuid.json": strings.Replace(v2, "%201", "2", 1)}, "s2.parquet"},
		"truncated":       {parts{"parquet": whole[:len(whole)/2]}, "checkpoint.parquet"},
		"other columns":   {parts{"parquet": dataFiles["a"]}, "no protocol"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t, missing, missing, missing, remove("a")+add(c))
			l.write("_delta_log/_sidecars/s 1.parquet", files)
			for suffix, content := range test.parts {
				l.write(inLog(2, "checkpoint."+suffix), content)
			}
			for _, hint := range []string{`{"vers`, `{"version":1}`, `{"version":2}`, `{"version":3}`, `{"version":9}`} {
				l.write("_delta_log/_last_checkpoint", hint)
				expect(t, l.ids(), test.want)
			}
			l.commit(4, create)
			expect(t, l.ids(), test.want)
		})
	}
}

func TestTimeTravel(t *testing.T) {
	l := newLake(t, create+add("a")+info(`"timestamp":10`), info(`"timestamp":5,"inCommitTimestamp":20`)+add("b"), info(`"timestamp":30`)+remove("a"))
	l.write(inLog(2, "checkpoint.uuid.json"), l.expand(create+add("b")))
	l.write("_delta_log/_last_checkpoint", `{"version":2}`)
	for millis, want := range map[int64]string{9: "no commit at or before", 19: "[1 2]", 20: "[1 2 3 4]", 99: "[3 4]"} {
		expect(t, l.ids(AsOf(time.UnixMilli(millis))), want)
	}
	for version, want := range map[int64]string{-1: "count from 0", 0: "[1 2]", 1: "[1 2 3 4]", 2: "[3 4]", 3: "the latest is 2"} {
		expect(t, l.ids(Version(version)), want)
	}
	expect(t, l.ids(Version(1), AsOf(time.Time{})), "select both")
	expect(t, must(new(options).open(t.Context(), string(l), "version 1 of t")).ID, "version 1 of t")
	expect(t, fmt.Sprint(new(options).open(t.Context(), string(l), "version 1 of u")), "was replaced")
	l.commit(1, add("b"))
	expect(t, l.ids(AsOf(time.UnixMilli(20))), "does not record its time")
	l.commit(1, missing)
	expect(t, l.ids(AsOf(time.UnixMilli(20))), "its time is unknown")
	expect(t, l.ids(Version(1)), "has expired")
}

// ingest appends the new rows to an output, and returns all its IDs, or the text of the error.
func (l lake) ingest(t *testing.T, out string, options ...Option) string {
	job := engine.NewJob("ingest")
	parquetio.WriteWith(Read[row](job, string(l), append(options, OnlyNewRows())...), out+"/rows", sink.Append())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		return err.Error()
	}
	return idsOf(parquetio.Read[row](engine.NewJob("read"), out+"/rows"))
}

func TestOnlyNewRows(t *testing.T) {
	mapped, wider := column("id", "long", physical("id", 1)), id+","+column("p", "long")
	for name, h := range map[string]history{
		"nothing":             after("[1 2]"),
		"compaction":          after("[1 2 3 4]", add("b"), remove("a", noChange)+remove("b", noChange)+add(c, noChange)),
		"delete":              after("version 2 (DELETE) has changed", add("b"), remove("a")+info(`"operation":"DELETE"`)),
		"vector":              after("version 1 has changed", add("a", without(0))),
		"added again":         after("version 1 has changed", add("a")),
		"restore":             after("(RESTORE) has changed", info(`"operation":"RESTORE"`)+add("b")),
		"other table":         after("another table", strings.Replace(create, `"t"`, `"u"`, 1)),
		"feature in between":  after("teleport", features("teleport", "")+add("b"), create),
		"added and dropped":   after("[1 2 3 4]", add("b"), meta("", wider), meta("name", mapped+","+column("q", "long", physical("p", 2))), meta("name", mapped)),
		"skip":                after("[1 2 5 6]", add("b")+remove("a"), add(c)),
		"skip, then append":   after("[1 2 3 4]", remove("a")+meta("", wider, "p"), add("b")),
		"skip a partitioning": after("version 2 has replaced", add("b"), remove("b")+meta("", wider, "p")),
		"skip a narrowing":    after("version 2 has replaced", add("b"), remove("b")+meta("", column("id", "short"))),
		"skip a rewrite":      after("version 2 has replaced", add("b"), remove("b")+meta("name", column("id", "long", physical("x", 1)))),
	} {
		t.Run(name, func(t *testing.T) {
			var options []Option
			if strings.HasPrefix(name, "skip") {
				options = append(options, SkipChanges())
			}
			l, out := newLake(t, create+add("a")), t.TempDir()
			expect(t, l.ingest(t, out, options...), "[1 2]")
			h.apply(l)
			expect(t, l.ingest(t, out, options...), h.want)
		})
	}
}

func TestOnlyNewRowsAfterCleanUp(t *testing.T) {
	l, out := newLake(t, create+add("a")), t.TempDir()
	expect(t, l.ingest(t, out), "[1 2]")
	l.write(inLog(2, "checkpoint.uuid.json"), l.expand(create+add("a")+add("b")+add(c)))
	l.write("_delta_log/_last_checkpoint", `{"version":2}`)
	l.commit(0, missing)
	l.commit(2, add(c))
	expect(t, l.ingest(t, out), "commit 1 is not in the log, so")
	l.commit(1, add("b"))
	l.commit(3, create)
	expect(t, l.ingest(t, out), "the schema before version 3 has expired")
	expect(t, l.ingest(t, out, Version(2)), "[1 2 3 4 5 6]")
	expect(t, l.ingest(t, out), "[1 2 3 4 5 6]")
	expect(t, l.ingest(t, out, Version(2)), "earlier version 2")
}

// The table has mapping by ID, a deletion vector, a V2 checkpoint with statistics only as columns, and types that were widened after that.
func TestTableOfSpark(t *testing.T) {
	const l = lake("testdata/orders")
	type order struct {
		Customer string
		Total    engine.Decimal[engine.Places3]
		Placed   time.Time
		Weight   float64
		Extra    any
	}
	for _, condition := range []Option{
		Where("id", "<", 3), Where("customer", "=", "Ann"), Where("total", "<=", 2.5), Where("weight", "=", float64(float32(0.1))),
		Where("placed", "=", time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)), AnyOf(Where("id", "=", nil), AllOf(Where("id", "=", 1))),
	} {
		got := fmt.Sprint(local.Collect(t.Context(), Read[order](engine.NewJob("read"), string(l), condition)))
		expect(t, got, "[{Ann 2.500 2026-05-01 00:00:00 +0000 UTC 0.10000000149011612 [1]}]")
		expect(t, l.withoutRow(t, 3).ids(condition), "[1]")
	}
	expect(t, l.ids(Version(2)), "[1 2 3]")
	expect(t, fmt.Sprint(must(l.open()).Rows, " rows"), "2 rows")
}

// withoutRow returns a copy that lacks the data file of a row, so that it can only be read if that file is pruned.
func (l lake) withoutRow(t *testing.T, id int64) lake {
	dir := t.TempDir()
	check(os.CopyFS(dir, os.DirFS(string(l))))
	type placed struct {
		ID   int64
		File string
	}
	check(os.Remove(must(local.Collect(t.Context(), Read[placed](engine.NewJob("find"), dir, Where("id", "=", id), source.FileName("File"))))[0].File))
	return lake(dir)
}

func TestOwnCommitIsCutAtALineEnd(t *testing.T) {
	l := newLake(t, byTime+add("a", at("2026-05-01T10:00:00.000000Z")))
	says(t, l.put(t, "05-01 10,05-01 11", ReplacePartitions()), "")
	expect(t, l.ids(), "[9 9]")
	lines := slices.Collect(strings.Lines(l.firstWrite()))
	for n := 1; n < len(lines); n++ {
		l.commit(1, strings.Join(lines[:n], ""))
		expect(t, l.ids(), "of its 2 files: the log is damaged")
	}
}

func TestAllowMismatch(t *testing.T) {
	l := newLake(t, create+add("a"))
	l.write("a", parquetOf(t, row{7}, row{8}, row{9}))
	expect(t, l.ids(), "the option AllowMismatch()")
	expect(t, l.ids(AllowMismatch()), "[7 8 9]")
}
