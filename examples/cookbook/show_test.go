package cookbook

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"text/tabwriter"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// show computes a dataset and prints it as a table.
func show[T any](in engine.Dataset[T]) {
	records, err := local.CollectWith(context.Background(), in, local.Config{Check: true})
	must(err)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, r := range records {
		fmt.Fprintln(table, cells(reflect.ValueOf(r)))
	}
	must(table.Flush())
}

// cells formats a record with tabs between its fields.
func cells(v reflect.Value) string {
	if _, ok := reflect.TypeAssert[fmt.Stringer](v); ok || v.Kind() != reflect.Struct {
		return fmt.Sprint(v)
	}
	if strings.HasPrefix(v.Type().Name(), "Optional[") {
		if !v.FieldByName("Valid").Bool() {
			return "NULL"
		}
		return cells(v.FieldByName("Value"))
	}
	var fields []string
	for _, f := range v.Fields() {
		fields = append(fields, cells(f))
	}
	return strings.Join(fields, "\t")
}

// tempOutput returns the path of a directory that does not exist yet, as an output requires.
func tempOutput() (dir string, remove func()) {
	parent, err := os.MkdirTemp("", "cookbook")
	must(err)
	return filepath.Join(parent, "orders"), func() { must(os.RemoveAll(parent)) }
}

// must panics, because an example has no testing.T.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
