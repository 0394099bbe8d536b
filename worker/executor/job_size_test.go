package executor

import (
	"slices"
	"strings"
	"testing"

	"fletch/api"
	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/textio"
)

func TestCheckSize(t *testing.T) {
	job := engine.NewJob("sort")
	textio.Write(engine.SortBy(textio.Read(job, "in"), engine.Asc(func(line string) string { return line })), "out")
	g, err := job.Graph()
	if err != nil {
		t.Fatal(err)
	}
	stages, err := plan.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		pathBytes, partitions int
		want                  string
	}{
		{100, 8000, ""},
		{100, 60_000, "use at most 53687 partitions"},
		{400, 0, "first 20000 tasks takes"}, // the sample names each file eight times
		{2600, 0, "the list of the job's input files is too large"},
	} {
		split := plan.Split{Bytes: 5e9, Files: []plan.FileRange{{Path: strings.Repeat("x", c.pathBytes), Length: 5e9, Size: 5e9}}}
		splits := map[int][]plan.Split{0: slices.Repeat([]plan.Split{split}, 20_000)}
		err := checkSize(g, stages, plan.Facts{Splits: splits, Partitions: c.partitions}, api.ListingOf(plan.Listing{Splits: splits}))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
