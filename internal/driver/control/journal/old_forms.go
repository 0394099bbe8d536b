// Versions up to 1.9 have written neither Note.Incident nor Stage.CutsFiles, so they are derived from texts and names.

package journal

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"fletch/master/state"
)

func restoreFields(line any) {
	switch l := line.(type) {
	case *Note:
		if l.Incident.Kind == "" && !strings.HasPrefix(l.Text, "an attempt ") { // there may be very many of these
			l.Incident = incidentIn(l.Text)
		}
	case *Begin:
		operators := map[int]Operator{}
		for _, o := range l.Operators {
			operators[o.ID] = o
		}
		for i, s := range l.Stages {
			l.Stages[i].CutsFiles = s.CutsFiles || len(s.Operators) > 0 && cutsFiles(s, operators)
		}
	}
}

func cutsFiles(s Stage, operators map[int]Operator) bool {
	sink, keeps := strings.CutSuffix(operators[s.Operators[0]].Op, ".keep")
	return keeps && slices.ContainsFunc(s.Writes, func(id int) bool {
		out := operators[id]
		return out.Kind == "sink" && out.Op == sink || out.Op == sink+".measure"
	})
}

var (
	unreachableText = regexp.MustCompile(`^worker (\S+) is suspended: (.* can't reach .*)`)
	lossText        = regexp.MustCompile(`(?: runs? again:| to round \d+:| ended with) worker ([^ ,]+)(?:, which)? ` +
		`(?:was lost(: it has left)?|has started again)`)
	waitKinds = map[string]state.IncidentKind{
		"other jobs had the workers' memory": state.AdmissionWait,
		"no worker was available":            state.WorkerWait,
		"no worker that fits was available":  state.WorkerWait,
		"its user's limit was reached":       state.QuotaWait,
	}
)

func incidentIn(text string) (i state.Incident) {
	if rest, ok := strings.CutPrefix(text, "waiting for store "); ok {
		store, answer, _ := strings.Cut(rest, ": ")
		return state.Incident{Kind: state.StoreDown, Store: store, Detail: answer}
	}
	store, lasted, _ := strings.Cut(strings.TrimPrefix(text, "store "), " answers again after ")
	if d, err := time.ParseDuration(lasted); err == nil {
		return state.Incident{Kind: state.StoreUp, Store: store, Micros: d.Microseconds()}
	}
	lasted, reason, _ := strings.Cut(strings.TrimPrefix(text, "waited "), " for slots: ")
	if d, err := time.ParseDuration(lasted); err == nil {
		return state.Incident{Kind: cmp.Or(waitKinds[reason], state.SlotWait), Micros: d.Microseconds()}
	}
	var stage int
	if _, err := fmt.Sscanf(text, "stage %d needs a worker", &stage); err == nil {
		return state.Incident{Kind: state.WorkerNeeded, Stage: stage}
	}
	if match := unreachableText.FindStringSubmatch(text); match != nil {
		return state.Incident{Kind: state.WorkerUnreachable, Worker: match[1], Detail: match[2]}
	}
	if match := lossText.FindStringSubmatch(text); match != nil {
		i = state.Incident{Kind: state.WorkLost, Worker: match[1], Drained: match[2] != ""}
	}
	if strings.Contains(text, " goes back from round ") {
		i.Kind = state.LoopRolledBack
	}
	return i
}
