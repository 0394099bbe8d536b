package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/examples/internal/exampletest"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "edges.txt")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFerries(t *testing.T) {
	want := "node,component\nAske,Aske\nBrenna,Aske\nEide,Eide\nHolm,Eide\nLund,Lund\nOrsa,Aske\nSkarv,Eide\nTull,Aske\nVik,Aske\n"
	if got := exampletest.Run(t, Job, local.Config{}, "--input", "edges").Text("out"); got != want {
		t.Errorf("got\n%s", got)
	}
}

// TestRandom compares a sparse graph, which has long paths, with union-find.
func TestRandom(t *testing.T) {
	random, parent := rand.New(rand.NewPCG(3, 4)), map[string]string{}
	var root func(string) string
	root = func(n string) string {
		if p, known := parent[n]; known && p != n {
			return root(p)
		}
		parent[n] = n
		return n
	}
	var text, want strings.Builder
	for range 400 {
		a, b := fmt.Sprint("n", random.IntN(700)), fmt.Sprint("n", random.IntN(700))
		fmt.Fprintln(&text, a, b)
		a, b = root(a), root(b)
		parent[max(a, b)] = min(a, b)
	}
	for _, n := range slices.Sorted(maps.Keys(parent)) {
		fmt.Fprintf(&want, "%s,%s\n", n, root(n))
	}
	for _, files := range exampletest.SameBytes(t, Job, "--input", write(t, text.String())) {
		if got := strings.ReplaceAll(files.Text("out"), "node,component\n", ""); got != want.String() {
			t.Errorf("got\n%.300s", got)
		}
	}
}

func TestMistakes(t *testing.T) {
	for want, args := range map[string][]string{
		"still spreading after 2 rounds": {"--input", "edges", "--max-rounds", "2"},
		`"a b c" is not an edge`:         {"--input", write(t, "a b\na b c\n")},
	} {
		if _, err := exampletest.TryRun(t, Job, local.Config{}, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", args, err)
		}
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
