package replica

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// EncodeBackup returns the file for a result of state.Snapshot.Backup: see docs/format/backup.md. It leaves out the jobs that ended first if the
// file would be too large to restore.
func EncodeBackup(s state.Snapshot) ([]byte, error) {
	for {
		var file bytes.Buffer
		if _, err := writeSnapshot(&file, &s); err != nil || file.Len() <= api.MaxBackupBytes || len(s.Jobs) == 0 {
			return file.Bytes(), err
		}
		s.Jobs = s.Jobs[len(s.Jobs)/8+1:]
	}
}

// DecodeBackup reads and checks what EncodeBackup has returned.
func DecodeBackup(file []byte) (s state.Snapshot, err error) {
	if len(file) > api.MaxBackupBytes || !bytes.HasPrefix(file, []byte(snapshotMagic)) {
		return s, api.ErrNoBackup
	}
	m, _, err := readSnapshot(bytes.NewReader(file))
	if err != nil {
		return s, fmt.Errorf("read the backup: %w", err)
	}
	if s, err = m.whole(time.Time{}); err != nil { // a backup has no job that would have to end now
		return s, fmt.Errorf("read the backup: %w", err)
	}
	if !s.IsBackup() {
		return s, api.ErrNoBackup
	}
	return s, nil
}

func recoverMessage(c *state.Recover) (*api.LogCommand, error) {
	backup, err := EncodeBackup(c.Backup)
	m := &api.LogCommand_Recover{Id: api.Text(c.ID), Backup: backup, User: api.Text(c.User)}
	return &api.LogCommand{Command: &api.LogCommand_Recover_{Recover: m}, AtUnixNanos: nanos(c.At)}, err
}

func recoverCommand(m *api.LogCommand_Recover, at time.Time) (state.Command, error) {
	backup, err := DecodeBackup(m.GetBackup())
	return state.Recover{ID: m.GetId(), Backup: backup, User: m.GetUser(), At: at}, err
}

// Logged returns the state after every entry on this master's disk, committed or not. Read may have much less, because a master that has restarted
// applies nothing until there is a leader.
func (r *Replica) Logged() (s state.Snapshot, err error) {
	r.mu.Lock()
	log := r.mu.disk
	r.mu.Unlock()
	if log == nil {
		return s, errors.New("this master is still reading its log: try again")
	}
	m, index, err := (&snapshots{dir: filepath.Join(r.config.Dir, snapshotDir)}).loadNewest()
	if err != nil {
		return s, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return s, err
	}
	if max(index, last) <= firstEntries {
		return s, errors.New("this master has no state: ask one that has kept its directory")
	}
	for index++; index <= last; index++ {
		if _, err := m.replay(log, index); err != nil {
			return s, fmt.Errorf("read entry %d of the log: %w", index, err)
		}
	}
	return m.whole(time.Now().UTC())
}

// loadNewest returns the state in the newest snapshot, and its index. Without a snapshot the state is empty.
func (s *snapshots) loadNewest() (*image, uint64, error) {
	names, err := s.names()
	if err != nil || len(names) == 0 {
		return &image{Machine: state.New()}, 0, err
	}
	meta, content, err := s.Open(names[0])
	if err != nil {
		return nil, 0, err
	}
	m, _, err := readSnapshot(content)
	return m, meta.Index, errors.Join(err, content.Close())
}
