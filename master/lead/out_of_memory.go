package lead

import (
	"fletch/fault"
	"fletch/master/state"
)

// exceededVersion is the version of the cluster in which all masters keep state.Fail.ExceededBytes.
const exceededVersion = 3

// noteOutOfMemory makes the task of an attempt that was killed for its memory run on a larger worker. If there is one, the task is not to blame yet.
func (l *Coordinator) noteOutOfMemory(w *worker, f *state.Fail) {
	l.host.Read(func(m *state.Machine) {
		if m.Version() >= exceededVersion {
			f.ExceededBytes = w.kind.MemoryBytes
		}
	})
	if f.ExceededBytes > 0 && l.scheduler.HasLarger(f.Attempt) {
		f.Class = fault.Interrupted
	}
}
