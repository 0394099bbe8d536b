package worker

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/durable"
	"fletch/test/loopback"
)

func TestDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	open := func(id, cluster string) (identity, error) {
		d, err := openDirectory(dir, id, cluster)
		if err != nil {
			return identity{}, err
		}
		if err := os.WriteFile(filepath.Join(d.work(), "orphan"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := openDirectory(dir, "", ""); err == nil || !strings.Contains(err.Error(), "another worker uses") {
			t.Errorf("a locked directory: %v", err)
		}
		return d.identity, d.close()
	}
	first, err := open("", "")
	if err != nil || first.ID == "" || first.Cluster != "" || first.Format != 1 {
		t.Fatalf("a new directory: %+v, %v", first, err)
	}
	if second, err := open("", "a slip"); err != nil || second != first {
		t.Errorf("opened again: %+v, %v", second, err)
	}
	d, err := openDirectory(dir, "", "mine")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.claim("", "mine"), d.close()); err != nil { // as when a leader accepts the worker
		t.Fatal(err)
	}
	if _, err := open("", "other"); err == nil || !strings.Contains(err.Error(), "belongs to cluster mine, not to other") {
		t.Errorf("another cluster: %v", err)
	}
	if _, err := open("other", ""); err == nil || !strings.Contains(err.Error(), "not to other") {
		t.Errorf("another worker: %v", err)
	}
	if last, err := open(first.ID, "mine"); err != nil || last.ID != first.ID || last.Cluster != "mine" {
		t.Errorf("opened again: %+v, %v", last, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "work")); err == nil {
		t.Error("intermediate data is left")
	}
}

// TestDirectorySweeps removes what a killed worker has left.
func TestDirectorySweeps(t *testing.T) {
	dir := t.TempDir()
	d, err := openDirectory(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	orphan := filepath.Join(d.work(), "words.7", "words_0.shuffle")
	if err := os.MkdirAll(filepath.Dir(orphan), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(orphan, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := d.lock.Close(); err != nil { // as the kernel does
		t.Fatal(err)
	}
	if d, err = openDirectory(dir, "", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(orphan); err == nil {
		t.Error("the orphan is left")
	}
	if err := d.close(); err != nil {
		t.Error(err)
	}
}

// TestRemovedDirectory removes the data directory of a running worker. The worker ends, because every attempt would
// fail.
func TestRemovedDirectory(t *testing.T) {
	w, err := New(Config{Dir: t.TempDir(), Masters: []string{loopback.Address()}})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- w.Run(t.Context()) }()
	eventually(t, "there is a spare", func() bool { return len(children(t)) == 1 }, func() string { return "" })
	if err := os.RemoveAll(w.dir.path); err != nil {
		t.Fatal(err)
	}
	if err := receive(t, ended, "the end of the worker"); err == nil || !strings.Contains(err.Error(), "was removed") {
		t.Errorf("it has ended with %v", err)
	}
}

// TestForeignDirectory refuses a directory that is not a worker's, and touches nothing in it.
func TestForeignDirectory(t *testing.T) {
	newer := fmt.Sprintf("has format %d, and this version of fletch reads format %d", directoryFormat+1, directoryFormat)
	for name, test := range map[string]struct {
		make func(dir string) error
		want string
	}{
		"newer version": {func(dir string) error {
			return durable.Write(filepath.Join(dir, "worker.json"), identity{Format: directoryFormat + 1, ID: "w"})
		}, newer},
		"damaged": {func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "worker.json"), []byte(`{"format":1,"id":"w"}`), 0o600)
		}, "worker.json: it is damaged: remove "},
		"somebody's files": {func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "thesis.txt"), nil, 0o600)
		}, "contains thesis.txt but no worker.json"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			precious := filepath.Join(dir, "work", "precious")
			err := errors.Join(test.make(dir), os.MkdirAll(filepath.Dir(precious), 0o700), os.WriteFile(precious, nil, 0o600))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := openDirectory(dir, "", ""); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%v, want %q", err, test.want)
			}
			if _, err := os.Stat(precious); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestConfig(t *testing.T) {
	_, err := New(Config{ID: "a/b", MemoryBytes: 1, Slots: -1, StuckAfter: -1})
	if err == nil {
		t.Fatal("accepted")
	}
	for _, word := range []string{"data directory is missing", "masters are missing", `worker's ID is "a/b"`, "-1 slots", "1 bytes of memory", "-1ns"} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%v\nlacks %q", err, word)
		}
	}
	good := Config{Dir: t.TempDir(), Masters: []string{loopback.Address()}}
	for listen, word := range map[string]string{
		"0.0.0.0:0": "--insecure", "127.0.0.1:1x": "127.0.0.1:1x",
	} {
		bad := good
		bad.Listen = listen
		if _, err := New(bad); err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("listen on %s: %v", listen, err)
		}
	}
	good.Insecure, good.Listen = true, "0.0.0.0:0"
	if _, err := New(good); err == nil || !strings.Contains(err.Error(), "--advertise") {
		t.Errorf("an address that cannot be reached: %v", err)
	}
}

// If a machine loses this file, the worker would come back under another name and hold no task's blocks.
func TestIdentityIsSynced(t *testing.T) {
	disktest.Syncs(t, func(dir string) error {
		d, err := openDirectory(dir, "w1", "mine")
		if err != nil {
			return err
		}
		return d.close()
	}, "worker.json.tmp", ".")
}
