package iceberg

import (
	"math"
	"os"
	"testing"

	"github.com/twmb/avro/ocf"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// The hashes are the test vectors of the specification.
func TestPartitionValues(t *testing.T) {
	const hash = "bucket[2147483647]"
	for _, c := range []struct {
		transform, typ, value string
		want                  int64
	}{
		{hash, "int", "34", 2017239379}, {hash, "long", "34", 2017239379}, {hash, "decimal(9,2)", "14.20", -500754589 & math.MaxInt32},
		{hash, "date", "2017-11-16", -653330422 & math.MaxInt32}, {hash, "time", "22:31:08", -662762989 & math.MaxInt32},
		{hash, "timestamp", "2017-11-16T22:31:08", -2047944441 & math.MaxInt32}, {hash, "string", "iceberg", 1210000089},
		{hash, "uuid", "f79c3e09-677c-4bbd-a479-3f349cb785e7", 1488055340}, {"truncate[10]", "int", "-1", -10},
		{"year", "date", "1969-12-31", -1}, {"month", "date", "1971-02-01", 13}, {"day", "date", "1969-12-30", -2},
		{"day", "timestamp", "1969-12-31T23:59:59.999999", -1}, {"hour", "timestamp", "1969-12-31T23:00:00", -1},
	} {
		f := new(table.Field)
		must(setType(f, []byte(table.Quote(c.typ))))
		if got, _ := table.Integer(must(parseTransform(c.transform, f).apply(nil, must(f.Parse(c.value))))); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

// Java skips a manifest by bounds in another order than its own, and fails at an empty list of summaries.
func TestNoSummariesOfUUIDs(t *testing.T) {
	l := newLake(t.TempDir(), column(2, "u", "uuid"))
	l.specs[0]["fields"], l.meta["format-version"] = []object{{"name": "u", "transform": "identity", "source-id": 2}}, 2
	v := must(selection{}.view([]byte(l.text()), ""))
	c := &tablesink.Commit{Files: []tablesink.File{{Partition: []table.Value{make([]byte, 16)}}}}
	must((&head{scan: newScan(v, new(table.Scan)), destination: target("http://catalog.invalid", "db.t").Format("").(*destination)}).Prepare(t.Context(), c))
	list := must(os.Open(l.dir + "/metadata/" + c.Prefix() + ".avro"))
	defer list.Close()
	var m object
	if must(0, must(ocf.NewReader(list)).Decode(&m)); m["partitions"] != nil || m["added_files_count"] != int32(1) {
		t.Errorf("the list has %#v", m)
	}
}
