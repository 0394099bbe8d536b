package master

import (
	"context"
	"encoding/json"
	"net/http"
	"path/filepath"
	"testing"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan/plantest"
	"fletch/internal/cluster/api"
	"fletch/report"
	"fletch/test/fakeworker"
)

// TestRowsOfJoinsReachClients has a join whose inputs take one task each. The page sees their rows before the join may end.
func TestRowsOfJoinsReachClients(t *testing.T) {
	g, err := plantest.Parse("a = items 1 8 | shuffle hash 1\nb = items 1 8 | shuffle hash 1\njoin a b | write " + filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	const joinStage, joinNode = 2, 4
	c, mayJoin := newCluster(t, 1), make(chan struct{})
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		var rows tally.Variables
		if stage := start.GetTask().GetStage(); stage < joinStage {
			exchange := 2*stage + 1
			*rows.Of(tally.Key{Kind: tally.JoinInput, Node: int(exchange)}) = 10
			written := []*api.ShuffleOutput{{Exchange: exchange, Bytes: []int64{80}}}
			return fakeworker.Succeeded(start, &api.Result{Shuffles: written, Tallies: api.TalliesOf(rows.Counts())})
		}
		select {
		case <-mayJoin:
		case <-ctx.Done():
		}
		part, err := fakeworker.WritePart(job, start.GetAttempt(), joinNode+1, 0, "joined\n")
		if err != nil {
			return fakeworker.Failed(start, err)
		}
		*rows.Of(tally.Key{Kind: tally.JoinResults, Node: joinNode}) = 3
		return fakeworker.Succeeded(start, &api.Result{Parts: []*api.Part{part}, Tallies: api.TalliesOf(rows.Counts())})
	}})
	c.submit(&api.SubmitRequest{Id: "joins", Graph: api.GraphOf(g)})
	eventually(t, "the page has the rows of the inputs, but no counters", func() bool {
		j := jobOnPage(t, c, "joins")
		return len(j.Joins) == 1 && j.Joins[0].Inputs[1].Rows == 10 && len(j.Counters) == 0
	})
	close(mayJoin)

	m := c.wait("joins")
	j, err := m.Report()
	if err != nil || len(j.Joins) != 1 || j.Joins[0].Rows != 3 || len(m.GetCounters()) > 0 {
		t.Errorf("a client gets %v: %v", m, err)
	}
}

// jobOnPage returns what the HTTP API says of a job.
func jobOnPage(t *testing.T, c *cluster, id string) (j report.Job) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.leader().config.Listen+"/api/v1/jobs/"+id, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Close = true
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK { // there may be no leader at the moment
		return j
	}
	if err := json.NewDecoder(answer.Body).Decode(&j); err != nil {
		t.Fatal(err)
	}
	return j
}
