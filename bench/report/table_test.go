package report

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

var rows = []Row{
	{Benchmark: "word count 1 GB", Contestant: "plain", Seconds: 3.5, Rate: 285.7, CoreRate: 142.9, PeakMB: 1255, Speed: map[string]float64{"plain": 1}},
	{Benchmark: "word count 1 GB", Contestant: "fletch", Seconds: 7, Rate: 142.9, CoreRate: 71.4, PeakMB: 512, Speed: map[string]float64{"plain": 0.5}, Targets: []Target{
		AtMost("time of the plain one", 2, 1, "times"),
		AtMost("peak", 512, 600, "MB"),
	}},
	{Benchmark: "1 KB", Contestant: "fletch", Seconds: 0.0123, Notes: []string{"2 times the time of none"}},
}

const table = `
BENCHMARK        CONTESTANT  MEDIAN   MB/S   MB/S/CORE  PEAK MB  TARGET                            IS
word count 1 GB  plain       3.50 s   285.7  142.9      1255
                 fletch      7.00 s   142.9  71.4       512      time of the plain one <= 1 times  2.00  NOT MET
                                                                 peak <= 600 MB                    512   met
1 KB             fletch      12.3 ms                             2 times the time of none
`

func TestText(t *testing.T) {
	var b strings.Builder
	if err := WriteText(&b, rows); err != nil {
		t.Fatal(err)
	}
	if got := "\n" + b.String(); got != table {
		t.Errorf("got %s\nwant %s", got, table)
	}
}

func TestJSONKeepsEverything(t *testing.T) {
	var b strings.Builder
	if err := WriteJSON(&b, rows); err != nil {
		t.Fatal(err)
	}
	var got []Row
	if err := json.Unmarshal([]byte(b.String()), &got); err != nil || !reflect.DeepEqual(got, rows) {
		t.Errorf("got %+v, %v", got, err)
	}
}
