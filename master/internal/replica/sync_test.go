package replica

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"fletch/internal/base/sys/disktest"
)

// A replica that forgets its identity in a crash of its machine could vote as another master.
func TestIdentityIsSynced(t *testing.T) {
	disktest.Syncs(t, func(dir string) error {
		d, err := openDirectory(filepath.Join(dir, "m1"), identity{Format: format, Cluster: "test", ID: "m1"})
		if err != nil {
			return err
		}
		return d.close()
	}, "m1/replica.json.tmp", "m1", ".")
}

// Raft confirms an entry, and gives a vote, only after the disk has it.
func TestLogIsSynced(t *testing.T) {
	disktest.Syncs(t, func(dir string) error {
		if err := os.Mkdir(filepath.Join(dir, logDir), 0o700); err != nil {
			return err
		}
		log, err := openLog(Config{Dir: dir, Log: discard}, newFailure())
		if err != nil {
			return err
		}
		err = errors.Join(log.StoreLogs([]*raft.Log{{Index: 1, Term: 1}}), log.SetUint64([]byte("term"), 1))
		if err := errors.Join(err, log.Close()); err != nil {
			return err
		}
		if log, err = openLog(Config{Dir: dir, Log: discard}, newFailure()); err != nil {
			return err
		}
		return log.Close()
	},
		"log/meta.json.tmp", "log", // a new log
		"log/*.wal", "log", // the entry
		"log/meta.json.tmp", "log", // the vote
		"log/*.wal", "log", // the last process may have been killed before it synced its last write, or the file's name
	)
}

// The log is shortened only after a snapshot has its entries.
func TestSnapshotIsSynced(t *testing.T) {
	content := encodeSnapshot(t, fullState(t))
	disktest.Syncs(t, func(dir string) error {
		files, err := openSnapshots(dir, nil)
		if err != nil {
			return err
		}
		sink, err := files.Create(raft.SnapshotVersionMax, 1, 1, raft.Configuration{}, 1, nil)
		if err != nil {
			return err
		}
		if _, err := sink.Write(content); err != nil {
			return errors.Join(err, sink.Cancel())
		}
		return sink.Close()
	}, "*.snapshot.tmp", ".")
}
