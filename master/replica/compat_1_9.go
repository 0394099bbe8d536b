// Masters of version 1.9 write only the texts of failures and losses, and must not see a cluster version above theirs.

package replica

import (
	"strings"

	"fletch/api"
	"fletch/fault"
	"fletch/master/state"
)

// ending returns the ending of a failure, in a command or in a snapshot.
func ending(m interface {
	GetEnding() uint32
	GetClass() uint32
	GetMessage() string
}) state.Ending {
	switch text, cancelled := m.GetMessage(), m.GetClass() == uint32(fault.Cancelled); {
	case m.GetEnding() != 0:
		return state.Ending(m.GetEnding())
	case cancelled && strings.HasSuffix(text, ": its commit was rolled back, and nothing is published"):
		return state.RolledBack
	case strings.HasPrefix(text, "the masters were restored from a backup in which this job was unfinished. "):
		return state.BackedUp
	}
	return 0
}

func drained(m *api.LogCommand_Lose) bool {
	return m.GetDrained() || strings.HasPrefix(m.GetReason(), "it has left")
}

// versionFields returns the cluster's version as masters of 1.8 and 1.9 may know it, and as itself if it is later.
func versionFields(number uint32) (version, later, latest uint32) {
	switch {
	case number <= 2:
		return number, 0, 0
	case number == 3:
		return 2, 3, 0
	}
	return 2, 3, number
}
