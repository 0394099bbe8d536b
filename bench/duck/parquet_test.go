//go:build integration

package duck

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

type point struct {
	X int32                     `fletch:"x"`
	Y engine.Optional[[2]int64] `fletch:"y"`
}

// record has a field of each kind that parquetio writes.
type record struct {
	Flag   bool                                        `fletch:"flag"`
	Small  int8                                        `fletch:"small"`
	Big    uint64                                      `fletch:"big"`
	Ratio  engine.Optional[float64]                    `fletch:"ratio"`
	Name   string                                      `fletch:"name"`
	Raw    []byte                                      `fletch:"raw"`
	At     time.Time                                   `fletch:"at"`
	Points []point                                     `fletch:"points"`
	Counts []engine.KV[string, engine.Optional[int64]] `fletch:"counts"`
}

// TestReadsParquetOfFletch lets DuckDB show records that Fletch has written.
func TestReadsParquetOfFletch(t *testing.T) {
	job, dir := engine.NewJob("test"), filepath.Join(t.TempDir(), "out")
	records := []record{
		{Flag: true, Small: -5, Big: 1<<64 - 1, Ratio: engine.Some(0.5), Name: "one", Raw: []byte("r"), At: time.Unix(1, 5000), Points: []point{{1, engine.Some([2]int64{7, 8})}, {X: 2}}},
		{Counts: []engine.KV[string, engine.Optional[int64]]{engine.Pair("a", engine.Some(int64(3))), {Key: "b"}}, Points: []point{}},
	}
	parquetio.Write(engine.FromSlice(job, records), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	output := filepath.Join(t.TempDir(), "lines")
	query := fmt.Sprintf("select concat_ws(' ', flag, small, big, ratio, name, raw, epoch_us(\"at\"), points::varchar, counts) from read_parquet(%s)", quote(dir+"/*.parquet"))
	if err := CopyLines(context.Background(), query, Config{Output: output, Cores: 1}); err != nil {
		t.Fatal(err)
	}
	want := `true -5 18446744073709551615 0.5 one r 1000005 [{'x': 1, 'y': [7, 8]}, {'x': 2, 'y': NULL}]
false 0 0  -62135596800000000 [] {a=3, b=NULL}
`
	if got, err := os.ReadFile(output); err != nil || string(got) != want {
		t.Errorf("got\n%s\nwant\n%s%v", got, want, err)
	}
}
