package lead

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

func TestQuotaAtSubmission(t *testing.T) {
	for _, first := range []answer{performed, hangs} { // the first job is added, or still a draft
		w := newWorld(t)
		w.workers(at(api.Step_LIST, first, performed))
		w.Read(func(m *state.Machine) {
			m.Apply(state.SetQuota{User: "*", Settings: state.QuotaSettings{MaxJobs: new(int32(1)), MaxPriority: new(int32(2))}})
		})
		for i, test := range []struct {
			user, job string
			priority  int
			want      string
		}{
			{"ann", "first", 0, ""},
			{"ann", "second", 0, "user ann has 1 unfinished job, and the limit is 1"},
			{"ann", "first", 0, "the run is going on as job 0"},
			{"bob", "third", 3, "priority 3, but the limit of user bob is 2: submit it with --priority 2, or ask an administrator (fletch user set bob "},
			{"bob", "third", 2, "<nil>"},
		} {
			result := ""
			w.leader.Submit(w.now, state.Submit{
				ID: fmt.Sprint(i), Graph: named(func(g *plan.Graph) { g.Job = test.job }), User: fmt.Sprint(test.user, " from 10.0.0.", i),
				Settings: state.Settings{Priority: test.priority},
			}, func(_ []string, err error) { result = fmt.Sprint(err) })
			if w.settle(); !strings.Contains(result, test.want) {
				t.Errorf("case %d: the answer is %q, want %q", i, result, test.want)
			}
		}
	}
}
