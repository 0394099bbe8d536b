package dirs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

var records = arrow.NewSchema([]arrow.Field{
	{Name: "Month", Type: arrow.PrimitiveTypes.Int8},
	{Name: "page", Type: arrow.BinaryTypes.String},
	{Name: "country", Type: arrow.BinaryTypes.String, Nullable: true},
}, nil)

func has(columns ...string) func(string) bool {
	return func(name string) bool { return slices.Contains(columns, name) }
}

// TestFor completes batches of files in different directories.
func TestFor(t *testing.T) {
	for path, want := range map[string]string{
		"in/month=08/country=a%2Fb/x.csv":                         `{"Month":8,"country":"a/b","page":"p"}`,
		"in/month=8/Month=9/country=__HIVE_DEFAULT_PARTITION__/x": `{"Month":9,"country":null,"page":"p"}`,
	} {
		g, err := For(path, records, has("page"))
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range []int{1, 3, 2} {
			b := array.NewStringBuilder(memory.DefaultAllocator)
			for range n {
				b.Append("p")
			}
			rec := g.Complete(array.NewRecord(g.Files, []arrow.Array{b.NewArray()}, int64(n)))
			text, err := array.RecordToStructArray(rec).MarshalJSON()
			if err != nil || rec.NumRows() != int64(n) || string(text[1:1+len(want)]) != want {
				t.Errorf("%s: %s, %v; want %d of %s", path, text, err, n, want)
			}
		}
	}
}

// TestForNothing has files that have all columns, or whose directories name none.
func TestForNothing(t *testing.T) {
	for _, path := range []string{"month=1/x", "in/x", "country=DE", ""} {
		if g, err := For(path, records, has("Month", "page")); g != nil || err != nil {
			t.Errorf("%s: %v, %v", path, g, err)
		}
	}
}

// TestNullWords reads NULL as a null, except into a string.
func TestNullWords(t *testing.T) {
	number, text := arrow.PrimitiveTypes.Int64, arrow.BinaryTypes.String
	for _, test := range []struct {
		value    string
		as       arrow.DataType
		optional bool
		want     string // the column, or a part of the error
	}{
		{"NULL", number, true, "[(null)]"},
		{"null", arrow.FixedWidthTypes.Boolean, true, "[(null)]"},
		{"", arrow.PrimitiveTypes.Float64, true, "[(null)]"},
		{"NULL", text, true, `["NULL"]`},
		{"NULL", text, false, `["NULL"]`},
		{"NULL", number, false, "make it an Optional"},
		{"none", number, true, "use another type"},
	} {
		c, err := New("p="+test.value+"/x", arrow.Field{Name: "p", Type: test.as, Nullable: test.optional})
		got := fmt.Sprint(err)
		if err == nil {
			got = array.MakeFromData(c.Rows(1)).String()
		}
		if !strings.Contains(got, test.want) || test.optional && strings.Contains(got, "Optional") {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

func TestForRefuses(t *testing.T) {
	_, err := For("month=none/x", records, has())
	faulttest.Want(t, err, fault.User, "month=none/x: the directory Month=none does not fit the field")
	_, err = For("Month=1/page=a/country=DE/x", records, has())
	faulttest.Want(t, err, fault.Permanent, "add a field that the file has")
}
