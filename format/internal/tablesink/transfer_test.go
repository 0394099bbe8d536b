package tablesink

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestLargeReceiptLosesOnlyStatistics(t *testing.T) {
	files := slices.Repeat([]File{{Name: "a", Rows: 7, Columns: map[string]Statistics{"column": {Nulls: 1}}}}, 8)
	whole, _ := json.Marshal(files)
	text, err := receiptOf(files, len(whole)-1)
	var got []File
	if err != nil || len(text) >= len(whole) || json.Unmarshal(text, &got) != nil || len(got) != len(files) {
		t.Fatalf("got %s, %v", text, err)
	}
	if first, last := got[0], got[len(got)-1]; first.Columns == nil || last.Columns != nil || last.Rows != 7 {
		t.Errorf("got %s", text)
	}
}
