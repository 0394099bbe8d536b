package tablecheck_test

import (
	"fmt"
	"strings"
	"testing"
)

const protocol = `{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}` + "\n"

// schema is the action for a table with a column v in a list of structs. stored is its name in the files.
func schema(stored string) string {
	return fmt.Sprintf(`{"metaData":{"schemaString":%q}}`+"\n", `{"type":"struct","fields":[{"name":"id","type":"long","metadata":{}},{"name":"all","type":`+
		`{"type":"array","elementType":{"type":"struct","fields":[{"name":"v","type":"long","metadata":{"delta.columnMapping.physicalName":"`+stored+`"}}]}}}]}`)
}

// add is the action for a file of one byte, with more members.
func add(path string, more ...string) string {
	return fmt.Sprintf(`{"add":{"path":%q,"size":1%s}}`+"\n", path, strings.Join(more, ""))
}

func remove(path string) string { return fmt.Sprintf(`{"remove":{"path":%q}}`+"\n", path) }

func commit(version int) string { return fmt.Sprintf("_delta_log/%020d.json", version) }

// deltaLog returns a log in which the commits follow one that creates the table.
func deltaLog(commits ...string) files {
	log := files{commit(0): `{"commitInfo":{}}` + "\n" + protocol + schema("v")}
	for i, text := range commits {
		log[commit(i+1)] = text
	}
	return log
}

var (
	oneFile  = files{"a.parquet": "a"}
	twoFiles = files{"a.parquet": "a", "b.parquet": "b"}
	appended = deltaLog(add("a.parquet"), add("b.parquet")).with(twoFiles)
	// updated has an outdated file in p=2.
	updated = deltaLog(add("p=1/a.parquet")+add("p=2/a.parquet"), add("p=2/b.parquet")+remove("p=2/a.parquet")).
		with(files{"p=1/a.parquet": "a", "p=2/a.parquet": "a", "p=2/b.parquet": "b"})
)

func TestDeltaProof(t *testing.T) {
	const vector, checkpoint = `,"deletionVector":{"storageType":"u"}`, "_delta_log/%020d.checkpoint.parquet"
	needs := func(feature string) string {
		return fmt.Sprintf(`{"protocol":{"minReaderVersion":3,"readerFeatures":["timestampNtz",%q]}}`, feature)
	}
	after := func(text string) files { return appended.with(files{commit(3): text}) }
	var long []string // more commits than a page of the store has, and than are read at once
	for range 20 {
		long = append(long, add("b.parquet"), remove("b.parquet"))
	}
	run(t, "Delta Lake", map[string]example{
		"appended":           whole(appended, reads(2)),
		"deleted":            whole(after(remove("a.parquet")), refused(`"a.parquet" is not part of its current version`)),
		"vacuumed":           whole(after(remove("a.parquet")).without("a.parquet"), reads(1)),
		"restored":           whole(deltaLog(add("a.parquet"), remove("a.parquet"), add("a.parquet")).with(oneFile), reads(1)),
		"long":               whole(deltaLog(append(long, add("a.parquet"))...).with(oneFile), reads(1)),
		"uncommitted":        whole(appended.with(files{"c.parquet": "c"}), refused(`"c.parquet" is not part`)),
		"missing":            whole(appended.without("b.parquet"), refused(`"b.parquet" of its current version was not found`)),
		"rewritten":          whole(appended.with(files{"b.parquet": "bb"}), refused("has 2 bytes, but 1 were committed")),
		"checkpoint":         whole(appended.with(files{fmt.Sprintf(checkpoint, 2): "x", "_delta_log/_last_checkpoint": "{}"}), reads(2)),
		"later checkpoint":   whole(appended.with(files{fmt.Sprintf(checkpoint, 3): "x"}), refused("lacks version 3")),
		"cleaned up":         whole(appended.without(commit(0)), refused("lacks version 0")),
		"gap":                whole(appended.without(commit(1)), refused("lacks version 1")),
		"staged commit":      whole(appended.with(files{"_delta_log/.tmp/00000000000000000003.json": remove("a.parquet")}), reads(2)),
		"cut short":          whole(after(`{"remove":{"pa`), refused("03.json can't be read")),
		"many values":        whole(after(`{"txn":[`+strings.Repeat("0,", 1<<20+1)+`0]}`), refused("larger than what Fletch checks")),
		"no protocol":        whole(files{commit(0): add("a.parquet")}.with(oneFile), refused("lacks the protocol")),
		"deletion vector":    whole(after(add("a.parquet", vector)+remove("a.parquet")), refused("deletion vector")),
		"vectors allowed":    whole(after(needs("deletionVectors")), reads(2)),
		"unknown feature":    whole(after(needs("catalogManaged")), refused(`feature "catalogManaged"`)),
		"unknown version":    whole(after(`{"protocol":{"minReaderVersion":4}}`), refused("reader of version 4")),
		"renamed column":     whole(after(schema("col-7")), refused(`"v" is named "col-7"`)),
		"shallow clone":      whole(after(add("s3://other/c.parquet")), refused("outside of its directory")),
		"values only in log": whole(after(add("a.parquet", `,"partitionValues":{"p":"1"}`)), refused("only in the log")),
		"encoded": whole(deltaLog(add("p%20q=a%2520b+c/a.parquet", `,"partitionValues":{"p q":"a b+c"}`)).
			with(files{"p q=a%20b+c/a.parquet": "a"}), reads(1)),
		"beside the data": {appended.with(files{"_change_data/c.parquet": "c", "_checkpoint/offsets/0": "v1"}).below("t/"), map[string]outcome{
			"t": reads(2), "t/**/*.parquet": reads(2), "t/_change_data": reads(1), "t/_checkpoint": reads(1), "t/**/{_change_data,*.parquet}": reads(3),
		}},
	})
}
