package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"

	"fletch/internal/base/sys/durable"
	"fletch/master/state"
)

// Needed returns the SHA-256 of each plugin, program and archive of files that a job may still use. It works before the log is
// open or applied, because a master on a full disk has to free space first.
func (r *Replica) Needed() (map[string]bool, error) {
	needed := map[string]bool{}
	applied := r.machine.index.Load() // before the state is read, which then has at least this entry
	migrating := r.machine.migrating()
	r.Read(func(m *state.Machine) { addNeeded(needed, m.Snapshot()) })
	r.mu.Lock()
	replayed := r.mu.disk != nil && applied >= r.mu.replays
	r.mu.Unlock()
	if replayed && !migrating {
		return needed, nil
	}
	logged := r.logged.Load()
	if logged == nil {
		var err error
		if logged, err = readNeeds(r.config.Dir); err != nil {
			return nil, fmt.Errorf("look for unfinished jobs in the log: %w", err)
		}
		r.logged.Store(logged)
	}
	if migrating || applied == 0 || applied < logged.lastCommand {
		maps.Copy(needed, logged.needed)
	}
	return needed, nil
}

func addNeeded(needed map[string]bool, s state.Snapshot) {
	for _, j := range s.Jobs {
		if !j.Status.Ended() || j.Leftovers {
			needed[j.Code.Plugin], needed[j.Code.Program], needed[j.Environment.Files] = true, true, true
		}
	}
}

// loggedNeeds is what jobs need according to the files of a replica.
type loggedNeeds struct {
	needed      map[string]bool
	lastCommand uint64 // the index of the last entry with commands after the snapshot; 0 if there is none
}

// uncommitted is how many entries at the end of a log may lack a quorum: those in flight, the one that waits for its turn, and the
// barriers of new leaders. A job that ends in one of them may turn out to be running.
const uncommitted = entriesInFlight + 4

// readNeeds applies the log to the newest snapshot. It writes nothing.
func readNeeds(dir string) (*loggedNeeds, error) {
	m, covered, err := (&snapshots{dir: filepath.Join(dir, snapshotDir)}).loadNewest()
	if err != nil {
		return nil, err
	}
	log, err := readRecords(filepath.Join(dir, logDir), covered+1)
	if err != nil {
		return nil, err
	}
	logged := &loggedNeeds{needed: map[string]bool{}}
	for i := range log.records {
		if len(log.records)-i <= uncommitted {
			addNeeded(logged.needed, m.Snapshot())
		}
		index := log.first + uint64(i)
		isCommand, err := m.replay(&disk{store: log}, index)
		if err != nil {
			return nil, fmt.Errorf("read entry %d: %w", index, err)
		}
		if isCommand {
			logged.lastCommand = index
		}
	}
	last, err := m.whole(time.Now())
	if err != nil {
		return nil, err
	}
	addNeeded(logged.needed, last)
	return logged, nil
}

// recordLog is the end of a log, as raft-wal has encoded it. Of a store, it implements only GetLog.
type recordLog struct {
	store
	first   uint64
	records [][]byte
}

// readRecords reads the log from an index on, without raft-wal, which writes when it opens a log.
func readRecords(dir string, first uint64) (*recordLog, error) {
	var list metaValue
	if err := durable.Read(filepath.Join(dir, metaName), &list); err != nil {
		return nil, err
	}
	log := &recordLog{first: first}
	for _, info := range list.Log.Segments {
		open := info.SealTime.IsZero()
		if !open && info.MaxIndex < first {
			continue
		}
		content, err := os.ReadFile(filepath.Join(dir, segment.FileName(info)))
		if err != nil && (!open || !errors.Is(err, fs.ErrNotExist)) { // there may have been no room for the last file
			return nil, err
		}
		for i, record := range recordsOf(content) {
			if index := info.BaseIndex + uint64(i); index == log.next() && index >= info.MinIndex && (open || index <= info.MaxIndex) {
				log.records = append(log.records, record)
			}
		}
		if info.MinIndex > log.next() || !open && info.MaxIndex >= log.next() {
			return nil, fmt.Errorf("entry %d is missing: %w", log.next(), errDamaged)
		}
	}
	return log, nil
}

// recordsOf returns the entries of the complete writes in a file of the log.
func recordsOf(content []byte) (records [][]byte) {
	for f := range logFrames(content[:readTail(content).end], segmentHeader) {
		if f.kind == entryFrame {
			records = append(records, content[f.start+frameBytes:][:f.value])
		}
	}
	return records
}

func (l *recordLog) next() uint64 { return l.first + uint64(len(l.records)) }

// GetLog implements raft.LogStore.
func (l *recordLog) GetLog(index uint64, log *raft.Log) error {
	return new(wal.BinaryCodec).Decode(l.records[index-l.first], log)
}
