package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestResults runs each job on fixed input. Its outputs have to be the recorded ones, byte for byte. The jobs have
// followed the upgrade steps since then, so this also checks that those steps keep the results.
func TestResults(t *testing.T) {
	t.Parallel()
	input, err := filepath.Abs("testdata/input")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ name, job, args string }{
		{"join", "join", "--orders INPUT/orders.csv --customers INPUT/customers.csv --output OUT/revenue"},
		{"quarantine", "join", "--orders INPUT/spoiled.csv --customers INPUT/customers.csv --output OUT/revenue"},
		{"everything", "everything", "--input INPUT --output OUT"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			args := strings.Fields(strings.NewReplacer("INPUT", input, "OUT", dir).Replace(test.args))
			cmd := exec.Command("go", append([]string{"run", "./testdata/" + test.job}, args...)...) // unlike go build, it caches what it links
			cmd.Env = append(os.Environ(), "FLETCH_PARTITIONS=3", "FLETCH_MAX_FAILED_RECORDS=1", "TZ=UTC")
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			compare(t, filepath.Join("testdata/results", test.name+".txt"), outputs(t, dir))
		})
	}
}

// outputs returns the names of all files in a directory, with what they hold.
func outputs(t *testing.T, dir string) []byte {
	t.Helper()
	var all bytes.Buffer
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		switch filepath.Base(name) {
		case "_SUCCESS":
			text = withoutJob(t, text)
		case "_quarantine.jsonl":
			text = withoutWords(t, text)
		}
		fmt.Fprintf(&all, "-- %s --\n%s", name, text)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.Bytes()
}

// withoutJob returns a manifest without the job's ID and the record of its commit, which differ in each run, and
// without what depends on the words in the quarantine.
func withoutJob(t *testing.T, text []byte) []byte {
	t.Helper()
	var manifest map[string]any
	if err := json.Unmarshal(text, &manifest); err != nil {
		t.Fatal(err)
	}
	if id, ok := manifest["job"].(string); !ok || id == "" {
		t.Errorf("the manifest names no job: %s", text)
	}
	delete(manifest, "job")
	delete(manifest, "commits")
	if positions, ok := manifest["positions"].(map[string]any); ok {
		delete(positions, "fletch.ledger")
		if len(positions) == 0 {
			delete(manifest, "positions")
		}
	}
	if quarantine, ok := manifest["quarantine"].(map[string]any); ok {
		delete(quarantine, "bytes")
		delete(quarantine, "crc32c")
	}
	return marshal(t, manifest)
}

// withoutWords returns the line of a quarantine without the error, whose words may change, and without the directory of the input.
func withoutWords(t *testing.T, text []byte) []byte {
	t.Helper()
	var line map[string]any
	if err := json.Unmarshal(text, &line); err != nil {
		t.Fatal(err)
	}
	why, _ := line["error"].(string)
	file, _ := line["file"].(string)
	if why == "" || !filepath.IsAbs(file) {
		t.Errorf("no reason or no file: %s", text)
	}
	delete(line, "error")
	line["file"] = filepath.Base(file)
	return marshal(t, line)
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
		t.Errorf("the outputs are not those of %s:\n%s", file, have)
	}
}
