package replica

import (
	"fmt"

	"github.com/hashicorp/raft"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// image is the state at one index of the log.
type image struct {
	*state.Machine
	// migration is nil unless the state has the previous format. The machine may then lack jobs.
	migration *migration
}

// apply applies an entry, and returns the outcomes of its commands. It may replace the machine. After an error, the
// image is useless.
func (s *image) apply(e *entry) ([]Outcome, error) {
	switch {
	case len(e.oldCommands) > 0:
		return nil, s.applyOld(e.oldCommands)
	case e.migrated != nil:
		return nil, s.addMigrated(e.migrated)
	}
	outcomes := make([]Outcome, len(e.commands))
	for i, c := range e.commands {
		if s.migration != nil { // the migrated state would undo the command
			outcomes[i].Err = &api.NotLeader{}
			continue
		}
		outcomes[i].Outcome, outcomes[i].Err = s.Apply(c)
	}
	return outcomes, nil
}

// replay applies one entry of a log, and reports whether it has commands.
func (s *image) replay(log *disk, index uint64) (bool, error) {
	var stored raft.Log
	if err := log.read(index, &stored); err != nil || stored.Type != raft.LogCommand {
		return false, err
	}
	e, err := decodeEntry(stored.Data)
	if err != nil {
		return true, err
	}
	if _, err := s.apply(e); err != nil {
		return true, fmt.Errorf("apply it: %w", err)
	}
	return true, nil
}
