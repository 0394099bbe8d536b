package replica

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

func loopRecord(l *state.Loop) *api.SnapshotRecord_Loop {
	m := &api.SnapshotRecord_Loop{
		Head: narrow(l.Head), Current: loopStateRecord(&l.Current), Saved: loopStateRecord(&l.Saved), Saves: l.Saves, SavedAtUnixNanos: nanos(l.SavedAt),
		Rollbacks: narrow(l.Rollbacks), CutOff: l.CutOff, Converged: l.Converged,
	}
	for _, node := range slices.Sorted(maps.Keys(l.Written)) {
		m.Written = append(m.Written, &api.SnapshotRecord_Exchange{Node: narrow(node), Bytes: l.Written[node]})
	}
	return m
}

func loopStateRecord(s *state.LoopState) *api.SnapshotRecord_LoopState {
	m := &api.SnapshotRecord_LoopState{Round: narrow(s.Round), Turn: narrow(s.FirstAttempt), Bytes: s.Bytes, Counters: s.Counters, Pieces: api.ResultOf(&plan.Result{Parts: s.Pieces}).GetParts()}
	m.Tallies = api.TalliesOf(s.Tallies)
	for _, p := range s.Blocks {
		m.Attempts, m.Holders = append(m.Attempts, attemptOf(p.Attempt)), append(m.Holders, holderOf(p.Holder))
	}
	return m
}

func loopFrom(m *api.SnapshotRecord_Loop) (*state.Loop, error) {
	current, err := loopStateFrom(m.GetCurrent())
	saved, unread := loopStateFrom(m.GetSaved())
	if m.GetHead() < 0 {
		err = errors.New("a loop has no head")
	}
	l := &state.Loop{
		Head: int(m.GetHead()), Current: current, Saved: saved, Saves: m.GetSaves(), SavedAt: timeOf(m.GetSavedAtUnixNanos()),
		Rollbacks: int(m.GetRollbacks()), CutOff: m.GetCutOff(), Converged: m.GetConverged(),
	}
	for _, x := range m.GetWritten() {
		if l.Written == nil {
			l.Written = map[int][]int64{}
		}
		l.Written[int(x.GetNode())] = x.GetBytes()
	}
	return l, cmp.Or(err, unread)
}

func loopStateFrom(m *api.SnapshotRecord_LoopState) (state.LoopState, error) {
	result, err := (&api.Result{Parts: m.GetPieces()}).Plan()
	if err != nil || len(m.GetAttempts()) != len(m.GetHolders()) {
		return state.LoopState{}, cmp.Or(err, errors.New("the state of a loop lacks holders"))
	}
	s := state.LoopState{Round: int(m.GetRound()), FirstAttempt: int(m.GetTurn()), Bytes: m.GetBytes(), Counters: m.GetCounters(), Pieces: result.Parts}
	s.Tallies = api.Tallies(m.GetTallies())
	for i, id := range m.GetAttempts() {
		s.Blocks = append(s.Blocks, state.Producer{Attempt: attempt(id), Holder: holder(m.GetHolders()[i])})
	}
	return s, nil
}
