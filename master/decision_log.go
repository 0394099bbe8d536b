package master

import (
	"slices"
	"strings"
	"sync"
	"time"

	"fletch/internal/base/text/logtext"
)

// decisionLog holds the master's latest log lines, which the dashboard shows as the leader's decisions.
type decisionLog struct {
	mu        sync.Mutex
	decisions []decision
}

type decision struct {
	Time  time.Time `json:"time"`
	Level string    `json:"level"`
	Text  string    `json:"text"`
}

// maxDecisions is how many decisions are remembered.
const maxDecisions = 200

func (d *decisionLog) add(r logtext.Record) {
	text := strings.TrimSuffix(r.Text, " error=<nil>") // the line about a job that succeeded ends with this
	d.mu.Lock()
	defer d.mu.Unlock()
	d.decisions = append(d.decisions[max(0, len(d.decisions)+1-maxDecisions):], decision{r.Time.UTC(), r.Level.String(), text})
}

// all returns the decisions, the latest last.
func (d *decisionLog) all() []decision {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.decisions)
}
