package format_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/ipc"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/format/sink"
)

type mapped struct {
	Labels map[string]string
	Nested map[int32]map[engine.Date][]string
	List   []map[string]engine.Optional[int]
	Maybe  engine.Optional[map[string]int]
	Pairs  []engine.KV[string, int]
}

func TestMaps(t *testing.T) {
	records := make([]mapped, 100)
	for i := range records {
		switch key := fmt.Sprint(i); i % 3 {
		case 1:
			records[i].Labels = map[string]string{}
		case 2:
			records[i] = mapped{
				Labels: map[string]string{"z": key, key: ""},
				Nested: map[int32]map[engine.Date][]string{int32(i): {mayDay: {key}, -1: nil}, -1: nil, 0: {}},
				List:   []map[string]engine.Optional[int]{nil, {key: engine.Some(i), "none": {}}},
				Maybe:  engine.Some(map[string]int{key: i}),
				Pairs:  []engine.KV[string, int]{{Key: "b", Value: i}, {Key: "a"}},
			}
		}
	}
	for format, asBytes := range map[string]sink.Option{"parquet": parquetio.AsBytes("Labels.key"), "arrow": arrowio.AsBytes("Labels.key")} {
		t.Run(format, func(t *testing.T) {
			expect(t, read[mapped](write(t, format, records)), records...)
			expect(t, read[mapped](write(t, format, records, asBytes, sink.FileSize(16<<10))), records...)

			type pairsAsMap struct{ Pairs map[string]int }
			expect(t, read[pairsAsMap](write(t, format, records[2:3])), pairsAsMap{map[string]int{"a": 0, "b": 2}})
		})
	}
	expectError(t, read[struct{ Labels int }](write(t, "parquet", records[2:3])), "MAP")

	file, err := ipc.NewFileReader(bytes.NewReader(firstPart(t, write(t, "arrow", records))))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	schema := file.Schema().String()
	if strings.Count(schema, "map<") != 5 || !strings.Contains(schema, "Pairs: type=list<item") || strings.Contains(schema, "fletch") {
		t.Errorf("the file has the %s", schema)
	}
}
