// Package identities checks that jobs have the idempotency keys and the fingerprints that releases have stored. The
// files in testdata were recorded with commit 39442aeb, and never change.
package identities

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// TestIdentities checks that idempotency keys and the fingerprints of checkpoints are the recorded ones. Both depend on the nodes
// that operators add to the graph. With other keys, a service repeats what a job has already asked for. With other fingerprints, a job can't
// be resumed after an upgrade.
func TestIdentities(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "input"), os.DirFS("testdata/input")); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "identities")
	if out, err := exec.Command("go", "run", "-exec=cp", "./testdata/job", program).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cmd := exec.Command(program, "--input", "input") // relative, because the arguments are part of a fingerprint
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "FLETCH_CHECKPOINTS=checkpoints", "FLETCH_KEEP_CHECKPOINTS=1")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	keys, err := os.ReadFile(filepath.Join(dir, "keys/part-00000.csv"))
	if err != nil {
		t.Fatal(err)
	}
	compare(t, "testdata/keys.txt", keys)
	compare(t, "testdata/fingerprints.txt", fingerprints(t, filepath.Join(dir, "checkpoints/fletch-run")))
}

// fingerprints returns those in the record of a run, one on each line, without the hashes of input files.
func fingerprints(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var run struct {
		Checkpoints map[string]struct{ Fingerprint map[string]json.RawMessage }
	}
	if err := json.NewDecoder(bytes.NewReader(text)).Decode(&run); err != nil { // a footer follows
		t.Fatal(err)
	}
	var all []byte
	for _, name := range slices.Sorted(maps.Keys(run.Checkpoints)) {
		parts := run.Checkpoints[name].Fingerprint
		if name != "numbers" {
			delete(parts, "inputs")
		}
		all = fmt.Appendf(all, "%s %s", name, marshal(t, parts))
	}
	return all
}

func marshal(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return append(text, '\n')
}

// compare compares text with that of a file.
func compare(t *testing.T, file string, have []byte) {
	t.Helper()
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(have, want) {
		t.Errorf("%s differs from\n%s", file, have)
	}
}
