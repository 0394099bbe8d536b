package format3

import (
	"fmt"
	"strings"

	"fletch/internal/base/diag/tally"
	"fletch/internal/cluster/api"
)

// Up to 1.10, tallies were counters with these names:
//
//	fletch.warning: TEXT
//	fletch.warning/STAGE/NODE/TOPICS: TEXT
//	fletch.failure/STAGE/NODE/TOPICS: TEXT
//	fletch.join/results NODE 0
//	fletch.join/input NODE 0
//	fletch.join/dropped NODE BY
var tallyKinds = map[string]tally.Kind{
	"fletch.warning":      tally.VoteToWarn,
	"fletch.failure":      tally.VoteToFail,
	"fletch.join/results": tally.JoinResults,
	"fletch.join/input":   tally.JoinInput,
	"fletch.join/dropped": tally.JoinDropped,
}

// takeTallies removes the tallies from counters, and returns them.
func takeTallies(counters map[string]int64) []*api.Tally {
	counts := tally.Counts{}
	for name, n := range counters {
		if key, ok := tallyKey(name); ok {
			counts[key] += n
			delete(counters, name)
		}
	}
	return api.TalliesOf(counts)
}

func tallyKey(counter string) (key tally.Key, ok bool) {
	head, text, hasText := strings.Cut(counter, ": ")
	var kind string
	if !hasText {
		_, err := fmt.Sscanf(counter, "%s %d %d", &kind, &key.Node, &key.By)
		key.Kind = tallyKinds[kind]
		return key, err == nil && key.Kind >= tally.JoinResults
	}
	kind, place, isVote := strings.Cut(head, "/")
	if !isVote {
		return tally.Key{Kind: tally.Warning, Text: text}, kind == "fletch.warning"
	}
	key.Kind, key.Text = tallyKinds[kind], text
	//nolint:errcheck // a topic may be empty
	found, _ := fmt.Sscanf(place, "%d/%d/%s", &key.Stage, &key.Node, &key.Topics)
	return key, key.Kind != 0 && found >= 2
}

// restoreResult moves the tallies of a result, which may be nil, to their field.
func restoreResult(m *api.Result) {
	if m != nil {
		m.Tallies = takeTallies(m.GetCounters())
	}
}

// restoreTallies moves the tallies of a job's record to their fields.
func restoreTallies(job *api.SnapshotRecord_Job) {
	job.Tallies = takeTallies(job.GetCounters())
	for _, l := range job.GetLoops() {
		for _, s := range []*api.SnapshotRecord_LoopState{l.GetCurrent(), l.GetSaved()} {
			if s != nil {
				s.Tallies = takeTallies(s.GetCounters())
			}
		}
	}
}
