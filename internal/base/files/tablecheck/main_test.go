package tablecheck_test

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// files holds contents by name.
type files map[string]string

// with returns the files together with others, which replace those of the same name.
func (f files) with(others files) files {
	all := maps.Clone(f)
	maps.Copy(all, others)
	return all
}

func (f files) without(name string) files {
	rest := maps.Clone(f)
	delete(rest, name)
	return rest
}

func (f files) below(dir string) files {
	moved := files{}
	for name, text := range f {
		moved[dir+name] = text
	}
	return moved
}

// onDisk writes the files, and returns what their names begin with.
func (f files) onDisk(t *testing.T) string {
	t.Helper()
	root := t.TempDir() + "/"
	for name, text := range f {
		must(t, os.MkdirAll(filepath.Dir(root+name), 0o777))
		must(t, os.WriteFile(root+name, []byte(text), 0o666))
	}
	return root
}

var schemes atomic.Int32

// inStore is onDisk for a store. Only names with the option account=a reach the files.
func (f files) inStore(t *testing.T) (root string, m *objecttest.Memory) {
	t.Helper()
	m = new(objecttest.Memory)
	for name, text := range f {
		_, err := m.Put(t.Context(), name, []byte(text), object.Condition{})
		must(t, err)
	}
	scheme := fmt.Sprint("mem", schemes.Add(1))
	object.Register(scheme, func(_ context.Context, _ string, options url.Values) (object.Client, error) {
		if options.Get("account") != "a" {
			return new(objecttest.Memory), nil
		}
		return m, nil
	}, "account")
	return scheme + "://bucket/", m
}

const account = "?account=a"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// find returns how many files a source reads.
func find(t *testing.T, op string, in plan.Input) (int, error) {
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Op: op, Source: &in}}}
	if _, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}}); err != nil {
		return 0, err
	}
	return g.Nodes[0].Source.Found.Files, nil
}

func findParquet(t *testing.T, patterns ...string) (int, error) {
	return find(t, "parquetio.Read", plan.Input{Patterns: patterns, Cut: plan.CutBlocks})
}

// outcome is how many files an input has, or a part of the reason why it is refused.
type outcome struct {
	files   int
	refused string
}

func reads(n int) outcome        { return outcome{files: n} }
func refused(why string) outcome { return outcome{refused: why} }

func (want outcome) check(t *testing.T, format string, n int, err error) {
	t.Helper()
	if want.refused != "" {
		faulttest.Want(t, err, fault.Permanent, format, want.refused, "TablesAsFiles()")
		for name, advice := range map[string]string{"is a Delta": "with delta.Read", "is an Iceberg": "with iceberg.Read", "is a Hudi": "Export the rows"} {
			if strings.Contains(err.Error(), name) {
				faulttest.Want(t, err, fault.Permanent, advice)
			}
		}
	} else if err != nil || n != want.files {
		t.Errorf("%d files, %v; want %d", n, err, want.files)
	}
}

// example is a directory, and what patterns give in it. Patterns that end in .txt are read as text, the others as Parquet.
type example struct {
	files    files
	outcomes map[string]outcome
}

// run tries examples on a disk and in a store.
func run(t *testing.T, format string, examples map[string]example) {
	for name, e := range examples {
		store, _ := e.files.inStore(t)
		for place, around := range map[string][2]string{"disk": {e.files.onDisk(t), ""}, "store": {store, account}} {
			for pattern, want := range e.outcomes {
				t.Run(name+"/"+place+"/"+pattern, func(t *testing.T) {
					op, in := "parquetio.Read", plan.Input{Patterns: []string{around[0] + pattern + around[1]}, Cut: plan.CutBlocks}
					if strings.HasSuffix(pattern, ".txt") {
						op, in.Cut = "textio.Read", plan.CutText
					}
					n, err := find(t, op, in)
					want.check(t, format, n, err)
				})
			}
		}
	}
}

// whole is an example of a table t that is read as a whole.
func whole(table files, want outcome) example {
	return example{table.below("t/"), map[string]outcome{"t": want}}
}
