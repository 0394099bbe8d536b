package worker

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/durable"
	"fletch/test/loopback"
)

const releasedJob, releasedIncarnation = "digits-817925293f", "dmwxjzntnyqoc"

// released unpacks the data directories of workers of earlier versions that were shut down gracefully. Their jobs' plugins are left out.
//
//   - 70b1589 has the logs of four jobs. That version kept no outputs.
//   - dd2625e has four outputs of a running job, with the inode and the start of the machine where they were written.
func released(t *testing.T, commit string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	disktest.Unpack(t, "testdata/released.tar.gz", dir)
	return filepath.Join(dir, commit)
}

// continued starts a worker in a directory, and returns it when a leader of the same cluster has accepted it.
func continued(t *testing.T, dir, cluster string) (*bench, *session) {
	t.Helper()
	b := newBench(t, nil)
	b.master.session()
	b.stop()
	b.master.set(func(m *fakeMaster) {
		m.welcome = welcomeOf(1, 1)
		m.welcome.Cluster = cluster
	})
	b.run(dir, nil)
	return b, b.master.session()
}

func TestReleasedIdentity(t *testing.T) {
	b, s := continued(t, released(t, "70b1589"), "70b1589000000001")
	if s.hello.Id != "w1" || s.hello.Cluster != "70b1589000000001" || len(s.hello.Jobs) > 0 {
		t.Errorf("it is %s of %q, %s in epoch %d, with the jobs %q", s.hello.Id, s.hello.Cluster, s.hello.Incarnation, s.hello.Epoch, s.hello.Jobs)
	}
	b.logged("digits-c115b6fa29", `split operator="Process (unruly/main.go:66)" number=7`)
}

// TestReleasedCopy opens the outputs as they are: of a copy, nothing may be used.
func TestReleasedCopy(t *testing.T) {
	b, s := continued(t, released(t, "dd2625e"), "released")
	if s.hello.Id != "w7" || s.hello.Incarnation == releasedIncarnation || len(s.hello.Jobs) > 0 {
		t.Errorf("it is %s of %q, %s in epoch %d, with the jobs %q", s.hello.Id, s.hello.Cluster, s.hello.Incarnation, s.hello.Epoch, s.hello.Jobs)
	}
	if files := workFiles(t, b); slices.ContainsFunc(files, func(name string) bool { return strings.Contains(name, releasedJob) }) {
		t.Errorf("%q are left", files)
	}
	if !strings.Contains(b.log.String(), "can't use the outputs of the previous process") {
		t.Error("it does not say that it drops them")
	}
}

// TestReleasedOutputs opens the outputs as if their worker had ended on this machine a moment ago, at a free port.
func TestReleasedOutputs(t *testing.T) {
	dir := released(t, "dd2625e")
	file, k := restartFile(filepath.Join(dir, "work")), &restartState{}
	if err := durable.Read(file, k); err != nil {
		t.Fatal(err)
	}
	here, err := fingerprintOf(filepath.Dir(file))
	if err != nil {
		t.Fatal(err)
	}
	address := loopback.Address()
	k.Fingerprint, k.Address, k.Listen = here, address, address
	if err := durable.Write(file, k); err != nil {
		t.Fatal(err)
	}
	b, s := continued(t, dir, "released")
	if s.hello.Id != "w7" || s.hello.Incarnation != releasedIncarnation || s.hello.Epoch != 1 || !slices.Equal(s.hello.Jobs, []string{releasedJob}) {
		t.Errorf("it is %s of %q, %s in epoch %d, with the jobs %q", s.hello.Id, s.hello.Cluster, s.hello.Incarnation, s.hello.Epoch, s.hello.Jobs)
	}
	for attempt := range k.Jobs[0].Outputs {
		if status, body := b.get("/v1/jobs/" + releasedJob + "/shuffle/2/0-2/verify?attempts=" + attempt); status != http.StatusNoContent {
			t.Errorf("%s: %d %s", attempt, status, body)
		}
	}
}
