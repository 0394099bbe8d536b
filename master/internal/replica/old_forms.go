// Masters of versions 1.0 to 1.10 have written format 3. Package format3 translates its messages, and this file makes
// the masters agree on the result.
//
// No master may migrate its state by itself. It can't know which of its last entries are committed, and the translation
// of a job depends on whether a snapshot or the log has it. So a master keeps its old files, and applies what raft
// commits of them. The first leader then logs its own result, and every master replaces its state by that. Each step is
// a write that raft repeats or drops after a crash. See docs/format/raft.md.

package replica

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
	"fletch/master/internal/replica/internal/format3"
	"fletch/master/state"
)

const oldFormat = format3.Number

// migration is what an image of the previous format has besides its machine. No snapshot can hold it.
type migration struct {
	reader *format3.Reader
	parts  map[uint64][]byte // what has arrived of the migrated state, by api.MigratedPart.Try
}

func newMigration() *migration {
	return &migration{reader: format3.NewReader(), parts: map[uint64][]byte{}}
}

// raiseFormat makes earlier builds refuse the directory. It must precede the first write to the log.
func (d *directory) raiseFormat(space *reserve) error {
	if d.identity.Format == format {
		return nil
	}
	d.identity.Format = format
	return space.spend(0, func() error { return d.setGeneration(d.identity.Generation) })
}

// addOld adds a record of the previous format.
func (l *loader) addOld(record *api.SnapshotRecord, m *migration) error {
	record, err := m.reader.Record(record)
	if err != nil || record == nil {
		return err
	}
	return l.add(record)
}

// applyOld applies commands of the previous format.
func (s *image) applyOld(commands []*api.LogCommand) error {
	if s.migration == nil {
		s.migration = newMigration()
	}
	for i, old := range commands {
		m, err := s.migration.reader.Command(old, s.Machine)
		if err != nil {
			return fmt.Errorf("command %d: %w", i, err)
		}
		if m == nil {
			continue
		}
		c, err := stateCommand(m)
		if err != nil {
			return fmt.Errorf("command %d: %w", i, err)
		}
		s.Apply(c) //nolint:errcheck // the log also has the commands that were refused
	}
	return nil
}

// whole returns the state with all jobs. If it has the previous format, that is the result of a migration at this time.
func (s *image) whole(now time.Time) (state.Snapshot, error) {
	if s.migration == nil {
		return s.Snapshot(), nil
	}
	records, err := s.migration.reader.Jobs(now)
	if err != nil {
		return state.Snapshot{}, err
	}
	var l loader
	for _, record := range records {
		if err := l.add(record); err != nil {
			return state.Snapshot{}, err
		}
	}
	if err := l.endJob(); err != nil {
		return state.Snapshot{}, err
	}
	return s.migration.reader.Merge(s.Snapshot(), l.snapshot.Jobs, now)
}

// migrate logs the migrated state, unless the state has today's format. This master must lead, and have applied all
// entries of earlier terms.
func (r *Replica) migrate(ctx context.Context) error {
	entries, err := r.migratedEntries()
	if err != nil {
		r.failure.set(fmt.Errorf("migrate the state from format %d: %w", oldFormat, err))
		return err
	}
	for _, e := range entries { // one at a time, so that no part can follow one that was lost
		if err := r.ask(ctx, func(running *raft.Raft) raft.Future { return running.Apply(e, 0) }); err != nil {
			return err
		}
	}
	return r.failure.cause()
}

// migratedEntries returns the entries with the parts of the migrated state, or none.
func (r *Replica) migratedEntries() (entries [][]byte, err error) {
	r.machine.mu.RLock()
	defer r.machine.mu.RUnlock()
	if r.machine.mu.state.migration == nil {
		return nil, nil
	}
	migrated, err := r.machine.mu.state.whole(time.Now().UTC())
	if err != nil {
		return nil, err
	}
	var file bytes.Buffer
	if _, err := writeSnapshot(&file, &migrated); err != nil {
		return nil, err
	}
	// What can't be read back must not enter the log: it would stop every replica.
	if _, _, err := readSnapshot(bytes.NewReader(file.Bytes())); err != nil {
		return nil, err
	}
	try := rand.Uint64()
	for file.Len() > 0 {
		part := &api.MigratedPart{Try: try, Data: file.Next(r.migratedPartBytes)}
		part.Last = file.Len() == 0
		payload, err := proto.Marshal(&api.LogEntry{Migrated: part})
		if err != nil {
			return nil, err
		}
		entries = append(entries, encodeEntry(payload))
	}
	return entries, nil
}

// addMigrated takes a part of the migrated state. The first state that is complete replaces the image.
func (s *image) addMigrated(part *api.MigratedPart) error {
	if s.migration == nil {
		return nil
	}
	file := append(s.migration.parts[part.GetTry()], part.GetData()...)
	if !part.GetLast() {
		s.migration.parts[part.GetTry()] = file
		return nil
	}
	migrated, _, err := readSnapshot(bytes.NewReader(file))
	if err != nil {
		return fmt.Errorf("read the migrated state: %w", err)
	}
	*s = *migrated
	return nil
}

// migrating reports whether the state has the previous format, and so may lack jobs.
func (m *machine) migrating() bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.mu.state.migration != nil
}
