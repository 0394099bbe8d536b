package replica

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"fletch/api"
	"fletch/internal/auth/secretargs"
	"fletch/master/state"
)

// EncodeBackup returns the file for a result of state.Snapshot.Backup: see docs/format/backup.md. It leaves out the jobs that ended first if the
// file would be too large to restore.
func EncodeBackup(s state.Snapshot) ([]byte, error) {
	s.Jobs = api.Each(s.Jobs, func(j *state.Job) *state.Job {
		masked := *j
		masked.Args = secretargs.Mask(j.Args) // versions before 1.11 stored passwords unmasked
		return &masked
	})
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
	if s = m.Snapshot(); !s.IsBackup() {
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
		if _, err := replay(m, log, index); err != nil {
			return s, fmt.Errorf("read entry %d of the log: %w", index, err)
		}
	}
	return m.Snapshot(), nil
}

// loadNewest returns the state in the newest snapshot, and its index. Without a snapshot the state is empty.
func (s *snapshots) loadNewest() (*state.Machine, uint64, error) {
	names, err := s.names()
	if err != nil || len(names) == 0 {
		return state.New(), 0, err
	}
	meta, content, err := s.Open(names[0])
	if err != nil {
		return nil, 0, err
	}
	m, _, err := readSnapshot(content)
	return m, meta.Index, errors.Join(err, content.Close())
}

// replay applies one entry of the log, and reports whether it has commands.
func replay(m *state.Machine, log *disk, index uint64) (bool, error) {
	var entry raft.Log
	if err := log.read(index, &entry); err != nil || entry.Type != raft.LogCommand {
		return false, err
	}
	commands, err := decodeEntry(entry.Data)
	for _, c := range commands {
		m.Apply(c) //nolint:errcheck // the log also has the commands that were refused
	}
	return true, err
}
