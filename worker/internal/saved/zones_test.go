package saved

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

type timed struct {
	Times []time.Time
	Text  string
}

// The large row splits its batch in two.
func TestZonesAreHiddenFromOtherReaders(t *testing.T) {
	at := time.Unix(1_800_000_000, 5).UTC()
	east, west := at.In(time.FixedZone("east", 3600)), at.In(time.FixedZone("west", -60))
	var rows []result[timed]
	for i, answer := range []timed{
		{Times: []time.Time{at, east, east}}, {}, {[]time.Time{west, at}, strings.Repeat("x", batchBytes)},
		{Times: []time.Time{east}},
	} {
		rows = append(rows, result[timed]{keyOf(i), at, int64(i), answer})
	}
	b := must(batch.CodecOf[result[timed]]()).Rows().WithZones().NewBuilder(memory.NewGoAllocator())
	check(t, b.Append(unsafe.Pointer(&rows[0]), len(rows)))
	config := configOf[timed](t, t.TempDir())
	config.SegmentBytes = maxSegmentBytes
	s := must(Open(t.Context(), config))
	check(t, s.Save(t.Context(), b.Record()))

	read := must(drain[timed](s.Read(t.Context(), all)))
	for i, row := range rows {
		if got, want := fmt.Sprint(read[i].Result.Times), fmt.Sprint(row.Result.Times); got != want {
			t.Errorf("row %d has %s, want %s", i, got, want)
		}
	}

	_, content := onlySegment(t, s)
	file, plain := must(ipc.NewFileReader(bytes.NewReader(content))), 0
	defer file.Close()
	for i := range file.NumRecords() {
		times := must(file.Record(i)).Column(3).(*array.Struct).Field(0).(*array.List).ListValues().(*array.Struct)
		for k := range times.Len() {
			sec, nano := times.Field(0).(*array.Timestamp).Value(k), times.Field(1).(*array.Int32).Value(k)
			if int64(sec) == at.Unix() && nano == 5 {
				plain++
			}
		}
	}
	if plain != 6 || file.NumRecords() != 3 {
		t.Errorf("Arrow's reader finds %d of 6 instants, in %d batches", plain, file.NumRecords())
	}
}
