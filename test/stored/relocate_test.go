package stored

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/internal/diag/failpoint"
	"fletch/internal/sys/disktest"
)

var record = flag.Bool("record", false, "write the fixtures first: only for record.sh")

// withFixtures runs a test for each release, with its fixture unpacked in the working directory. With -record, write
// first makes the fixture, in an empty working directory.
func withFixtures(t *testing.T, name string, write, test func(*testing.T)) {
	t.Helper()
	releases, err := os.ReadDir("testdata")
	must(t, err)
	for _, release := range releases {
		archive, err := filepath.Abs(filepath.Join("testdata", release.Name(), name+".tar.gz"))
		must(t, err)
		t.Run(name+"/"+release.Name(), func(t *testing.T) {
			if _, err := os.Stat(archive); err != nil && *record {
				t.Chdir(t.TempDir())
				write(t)
				must(t, exec.Command("tar", "--hard-dereference", "--owner=0", "--group=0", "-czf", archive, ".").Run())
			}
			t.Chdir(t.TempDir())
			disktest.Unpack(t, archive, ".")
			test(t)
		})
	}
}

// writeFixture runs the pipeline's first two days.
func (p pipeline) writeFixture(t *testing.T) {
	p.deliver(t, 1)
	p.run(t, "day-1")
	p.deliver(t, 2)
	if p.killed {
		p.killAfterFirstCommit(t, "day-2")
	} else {
		p.run(t, "day-2")
	}
}

func (p pipeline) killAfterFirstCommit(t *testing.T, runID string) {
	points := t.TempDir()
	must(t, os.Chmod(points, 0o700))
	must(t, failpoint.Arm(points, failpoint.SinkCommitted, failpoint.Order{Action: failpoint.Kill, Passage: 1}))
	job := exec.Command("/proc/self/exe", p.args()...)
	// On other machines, the tests can't see that the process has ended, and wait for its lease to expire.
	job.Env = append(os.Environ(), "FLETCH_LEASE=100ms")
	job.Env = append(job.Env, jobVariable+"=1", "FLETCH_RUN_ID="+runID, failpoint.Variable+"="+points)
	if out, err := job.CombinedOutput(); job.ProcessState == nil || job.ProcessState.Exited() {
		t.Fatalf("the job was not killed: %v\n%s", err, out)
	}
}

// relocate makes the output "directory" of the source "files" look as if the release had written it in the working
// directory. Files on a disk are identified by their paths without symbolic links, so workDir does not help. It follows
// docs/format/output.md and uses no code of Fletch, which would hide a change of the format.
func relocate(t *testing.T) {
	const manifestFile, listFile, headerBytes, entryBytes, keyBytes = "out/_SUCCESS", "out/.consumed", 16, 16, 12
	manifest, err := os.ReadFile(manifestFile)
	must(t, err)
	recorded, err := os.ReadFile(listFile)
	must(t, err)
	var parsed struct{ Roots []struct{ Path string } }
	must(t, json.Unmarshal(manifest, &parsed))
	here, err := filepath.EvalSymlinks(workDir)
	must(t, err)
	from, to := parsed.Roots[0].Path, here+"/in/"

	list := recorded
	for _, day := range []int64{1, 2} {
		name, _ := inputFile(day)
		must(t, os.Chtimes(name, time.Time{}, modificationTime(day))) // Unpack does not restore it
		oldKey := sha256.Sum256([]byte(from + filepath.Base(name)))
		newKey := sha256.Sum256([]byte(to + filepath.Base(name)))
		list = replace(t, list, oldKey[:keyBytes], newKey[:keyBytes])
	}
	entries := slices.SortedFunc(slices.Chunk(list[headerBytes:], entryBytes), bytes.Compare)
	list = slices.Concat(list[:headerBytes], bytes.Join(entries, nil))

	manifest = replace(t, manifest, fmt.Appendf(nil, "%q", from), fmt.Appendf(nil, "%q", to))
	manifest = replace(t, manifest, checksum(recorded), checksum(list))
	must(t, os.WriteFile(listFile, list, 0o600))
	must(t, os.WriteFile(manifestFile, manifest, 0o600))
}

func replace(t *testing.T, text, from, to []byte) []byte {
	t.Helper()
	if n := bytes.Count(text, from); n != 1 {
		t.Fatalf("%q occurs %d times in %q", from, n, text)
	}
	return bytes.Replace(text, from, to, 1)
}

func checksum(content []byte) []byte {
	return fmt.Appendf(nil, `"%08x"`, crc32.Checksum(content, crc32.MakeTable(crc32.Castagnoli)))
}
