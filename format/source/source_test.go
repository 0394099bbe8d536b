package source_test

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/plan"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestApply is for a format that has no options of its own.
func TestApply(t *testing.T) {
	patterns := []string{"a", "the caller's"}
	in := engine.Source[string]{Input: plan.Input{Patterns: patterns[:1], Cut: plan.CutNever}}
	got := source.Apply(in, source.Also("b"), source.OnlyNewFiles(), source.Also("c"), source.TablesAsFiles())
	want := plan.Input{Patterns: []string{"a", "b", "c"}, Cut: plan.CutNever, OnlyNew: true, TablesAsFiles: true}
	if !reflect.DeepEqual(got.Input, want) || got.Err != nil || patterns[1] != "the caller's" {
		t.Errorf("%+v, %v; the caller has %q", got.Input, got.Err, patterns)
	}
	if again := source.Apply[string, source.Option](got); !reflect.DeepEqual(again.Input, want) {
		t.Errorf("without options, the input becomes %+v", again.Input)
	}
}

func TestInvalidOptions(t *testing.T) {
	var delimiter source.Option = csvio.Delimiter(';') // the compiler no longer knows its format
	in := engine.Source[string]{Op: "own.Read"}
	for _, test := range []struct {
		err  error
		want string
	}{
		{source.Apply(in, delimiter).Err, "own.Read has an option of another format: leave out csvio.Delimiter"},
		{source.Apply(in, Width(1), delimiter).Err, "own.Read has an option of another format: leave out csvio.Delimiter"},
		{source.Apply(in, source.Option(parquetio.AnyOf())).Err, "leave out parquetio.AnyOf"},
		{source.Apply(in, source.InDirectories("a", "~", 1)).Err, "~"},
		{source.Apply(in, source.InDirectories("a", "<", parquetio.Column("b"))).Err, "nor another column"},
	} {
		if test.err == nil || !strings.Contains(test.err.Error(), test.want) {
			t.Errorf("got %v, want %q", test.err, test.want)
		}
	}
}

// TestDirectoriesWithoutColumns reads formats whose records do not get the columns of directories. The listing keeps NULL, which may be a word.
func TestDirectoriesWithoutColumns(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{"n=1/a": {Data: []byte("one")}, "n=2/a": {Data: []byte("two")}, "n=NULL/a": {Data: []byte("null")}})
	if err != nil {
		t.Fatal(err)
	}
	notNull := source.InDirectories("n", "!=", nil)
	for _, in := range []engine.Dataset[string]{
		textio.ReadWith(engine.NewJob("text"), dir, notNull),
		engine.Map(fileio.Read(engine.NewJob("files"), dir, notNull), func(f fileio.File) string { return string(f.Content) }),
	} {
		if got, err := local.Collect(t.Context(), in); err != nil || !reflect.DeepEqual(got, []string{"one", "two"}) {
			t.Errorf("%q, %v", got, err)
		}
	}
	_, err = local.Collect(t.Context(), textio.ReadWith(engine.NewJob("text"), dir, source.InDirectories("m", "=", 1)))
	faulttest.Want(t, err, fault.User, "no directory that names the column m")
}
