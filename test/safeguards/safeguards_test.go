//go:build integration

// Package safeguards shows that each safeguard is needed: without it, a test fails. A safeguard is a check, a checksum or an fsync whose
// absence would go unnoticed on a good day.
package safeguards

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// safeguard is something that can be switched off.
type safeguard struct {
	name string // what it refuses or does
	// text occurs once in the file. Its part between « and » is an expression, a condition or an error, and off replaces it when the
	// safeguard is switched off. If that part is a statement, off is skipped.
	text, off string
	// tests are those that must fail then: TestName of the file's package, or another/package.TestName.
	tests string
}

// skipped is safeguard.off for a statement that does not run.
const skipped = ""

// file has one or more safeguards.
type file struct {
	name       string // in the repository
	safeguards []safeguard
}

var switchOff = flag.Bool("switch", false, "switch each safeguard off, which takes minutes; otherwise only check that it is still in its file")

func TestEachSafeguardIsNeeded(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	b := binaries{root: root, dir: t.TempDir()}
	if !*switchOff {
		if _, err := overlay(root, b.dir, table); err != nil {
			t.Error(err)
		}
		return
	}
	if err := b.build(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	for _, f := range table {
		for _, s := range f.safeguards {
			t.Run(f.name+"/"+s.name, func(t *testing.T) {
				t.Parallel()
				for _, test := range testsOf(&f, &s) {
					b.check(t, test, f.id(&s))
				}
			})
		}
	}
}

// id identifies the safeguard in the file's switch.
func (f *file) id(s *safeguard) string { return f.name + ": " + s.name }

// test is a test for a safeguard.
type test struct{ folder, name string }

func testsOf(f *file, s *safeguard) (tests []test) {
	for name := range strings.FieldsSeq(s.tests) {
		folder := path.Dir(f.name)
		if dot := strings.LastIndex(name, ".Test"); dot >= 0 {
			folder, name = name[:dot], name[dot+1:]
		}
		tests = append(tests, test{folder, name})
	}
	return tests
}

// binaries are the test binaries of all packages in the table, with switches at the safeguards.
type binaries struct {
	root, dir string
	passed    sync.Map // tests that have passed with all safeguards on
}

func (b *binaries) build(ctx context.Context, table []file) error {
	overlay, err := overlay(b.root, b.dir, table)
	if err != nil {
		return err
	}
	args := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", b.dir + "/"}
	for _, f := range table {
		for _, s := range f.safeguards {
			for _, test := range testsOf(&f, &s) {
				if folder := "./" + test.folder; !slices.Contains(args, folder) {
					args = append(args, folder)
				}
			}
		}
	}
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = b.root
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", c, err, out)
	}
	return nil
}

// run runs a test without one of the safeguards.
func (b *binaries) run(ctx context.Context, test test, off string, flags ...string) (string, error) {
	pattern := "^" + strings.ReplaceAll(test.name, "/", "$/^") + "$"
	c := exec.CommandContext(ctx, filepath.Join(b.dir, path.Base(test.folder)+".test"), "-test.run="+pattern, "-test.failfast", "-test.timeout=2m")
	c.Args = append(c.Args, flags...)
	c.Dir = filepath.Join(b.root, test.folder)
	c.Env = append(os.Environ(), variable+"="+off, "TMPDIR="+b.dir) // a test that panics leaves its files
	out, err := c.CombinedOutput()
	return string(out), err
}

// check checks that a test passes, and that it fails without the safeguard.
func (b *binaries) check(t *testing.T, test test, off string) {
	name := test.folder + "." + test.name
	if _, passed := b.passed.Load(name); !passed {
		if out, err := b.run(t.Context(), test, ""); err != nil || strings.Contains(out, "no tests to run") {
			t.Fatalf("%s does not pass with all safeguards on: %v\n%s", name, err, out)
		}
		b.passed.Store(name, true)
	}
	out, err := b.run(t.Context(), test, off)
	if err == nil {
		t.Errorf("%s does not fail without it", name)
		return
	}
	t.Logf("%s fails without it:\n%s", name, complaint(out))
}

// complaint returns the first lines of a failed test's output.
func complaint(out string) string {
	if i := strings.Index(out, "_test.go:"); i >= 0 {
		out = out[strings.LastIndex(out[:i], "\n")+1:]
	}
	lines := strings.SplitAfterN(out, "\n", 7)
	return strings.Join(lines[:min(len(lines), 6)], "")
}
