//go:build integration

package cluster

import (
	"reflect"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/sys/disktest"
)

// TestSaveOnFullDisk saves longer and shorter states. One that needs more space leaves the file as it was.
func TestSaveOnFullDisk(t *testing.T) {
	if !disktest.OwnMounts(t) {
		return
	}
	dir := disktest.Small(t, 1<<20)
	stateOf := func(size int) *state { return &state{Format: stateFormat, Cluster: strings.Repeat("x", size)} }
	want := stateOf(100)
	if err := want.save(dir); err != nil {
		t.Fatal(err)
	}
	disktest.Fill(t, dir)
	for _, size := range []int{1000, 10, 100_000} {
		s := stateOf(size)
		if err := s.save(dir); err == nil {
			want = s
		} else if size <= 1000 || !fault.IsDiskFull(err) {
			t.Errorf("save %d bytes: %v", size, err)
		}
		if got, err := load(dir); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("after %d bytes, the file has another state: %v", size, err)
		}
	}
}
