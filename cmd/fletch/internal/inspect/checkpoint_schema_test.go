package inspect

import (
	"encoding/json"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/frame"
	"fletch/internal/driver/commit/checkpoint"
)

// FuzzCheckpointColumns decodes an intact frame with columns that need not be its own.
func FuzzCheckpointColumns(f *testing.F) {
	b := array.NewRecordBuilder(memory.NewGoAllocator(), arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil))
	b.Field(0).(*array.Int64Builder).Append(1)
	encoded, err := frame.NewEncoder(b.Schema()).Append(nil, b.NewRecord())
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		`[{"type":"int64"}]`, `[{"type":"decimal(38, 2)"}]`, `[{"type":"list"}]`, `[{"type":"struct"}]`, `[{"type":"utf8"}]`,
		`[{"type":"fixed_size_list","len":-1,"inner":[{"type":"bool"}]}]`, `[{"type":"struct","inner":[{"type":"int8"},{"type":"int8"}]}]`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(_ *testing.T, text []byte) {
		var columns []checkpoint.Column
		if json.Unmarshal(text, &columns) != nil {
			return
		}
		if fields, err := checkpointFields(columns); err == nil {
			frame.Decode(encoded, arrow.NewSchema(fields, nil))
		}
	})
}
