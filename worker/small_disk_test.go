//go:build integration

package worker

import (
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/cluster/api"
)

func TestBrokenDisk(t *testing.T) {
	if !disktest.OwnMounts(t) {
		return
	}
	dir := disktest.Small(t, 4<<20)
	b := newBench(t, func(c *Config) { c.Dir = filepath.Join(dir, "worker") })
	s := b.master.session()
	s.job("job", b.plugin, "ok", "read "+b.worker.dir.work()+"/missing", "store 1")
	expect := func(name string, script int32, want api.Error_Disk) {
		s.start("job", name, script)
		if e := s.end(name).GetError(); e.GetDisk() != want {
			t.Errorf("%s has the error %v, want %v", name, e, want)
		}
	}
	expect("job_healthy", 0, api.Error_UNRELATED)
	if err := os.Mkdir(filepath.Join(b.worker.dir.work(), "test"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect("job_unwritable", 0, api.Error_BROKEN)
	disktest.Fill(t, dir)
	expect("job_foreign", 1, api.Error_BROKEN)
}
