package master

import (
	"strings"
	"testing"

	"fletch/api"
	"fletch/engine/plan"
)

func TestProtocolOf(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	l, err := c.leader().master.leader()
	if err != nil {
		t.Fatal(err)
	}
	plain, calls := &plan.Graph{}, &plan.Graph{Nodes: []plan.Node{{Calls: &plan.Calls{Concurrency: 1}}}}
	for i, test := range []struct {
		graph         *plan.Graph
		env           *api.Environment
		said, masters uint32
		want          uint32
		refusal       string
	}{
		{graph: plain, said: 0, masters: 1, want: 0},
		{graph: plain, said: 1, masters: 1, want: 1},
		{graph: calls, said: 2, masters: 2, want: 2},
		{graph: calls, said: 1, masters: 2, want: 2},
		{graph: plain, env: &api.Environment{}, said: 2, masters: 2, want: 2},
		{graph: calls, said: 2, masters: 1, refusal: "upgrade all masters first"},
		{graph: plain, env: &api.Environment{}, said: 1, masters: 1, refusal: "upgrade all masters first"},
		{graph: plain, said: 2, masters: 2, refusal: "submit it with version 1.8"},
		{graph: calls, said: api.Protocol + 1, masters: 2, refusal: "newer than the cluster's masters"},
	} {
		l.upToDate.Store(l.others()[0], &api.PingReply{Protocol: test.masters})
		have, err := l.protocolOf(t.Context(), &api.SubmitRequest{Protocol: test.said, Environment: test.env}, test.graph)
		if have != test.want || (err != nil) != (test.refusal != "") || err != nil && !strings.Contains(err.Error(), test.refusal) {
			t.Errorf("case %d: protocol %d, error %v", i, have, err)
		}
	}
}
