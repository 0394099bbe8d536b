package master

import (
	"path/filepath"
	"strings"
	"testing"

	"fletch/api"
	"fletch/internal/plan"
	"fletch/master/state"
)

func TestLowestVersion(t *testing.T) {
	current, released := &api.PingReply{Tokens: true, Version: latestVersion}, &api.PingReply{Tokens: true}
	for i, test := range []struct {
		stored uint32
		other  *api.PingReply // nil: it does not answer
		want   uint32
		why    string
	}{
		{0, current, 4, ""},
		{0, &api.PingReply{Tokens: true, Version: latestVersion + 1}, 4, ""},
		{2, &api.PingReply{Tokens: true, Version: 2}, 2, "b runs an earlier fletch"},
		{0, released, 1, "b runs an earlier fletch"},
		{0, nil, 1, "b has not answered yet"},
		{2, nil, 2, "b has not answered yet"},
		{3, nil, 3, "b has not answered yet"},
		{4, nil, 4, ""},
		{2, released, 1, "b runs an earlier fletch"}, // a rollback
		{0, &api.PingReply{}, 0, "b runs an earlier fletch"},
	} {
		v := lowestVersion(test.stored, map[string]*api.PingReply{"a": current, "b": test.other})
		if v.number != test.want || !strings.HasSuffix(v.oldest, test.why) {
			t.Errorf("case %d: %+v", i, v)
		}
	}
}

// TestVersionOutlastsAMaster checks that the version is raised without a job, so that the next leader has it while a master is down.
func TestVersionOutlastsAMaster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	eventually(t, "the version has risen", func() (risen bool) {
		c.leader().master.replica.Read(func(s *state.Machine) { risen = s.Version() == latestVersion })
		return risen
	})
	c.leader().stop()
	graph := twoStages(filepath.Join(t.TempDir(), "out"), 1)
	graph.Nodes[2].Connector = &api.Connector{Name: []byte("a table")}
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: graph})
}

// TestSubmissionByVersion checks that a command has only what all masters understand.
func TestSubmissionByVersion(t *testing.T) {
	c := newCluster(t, 1)
	sum, err := c.plugin(c.client())
	if err != nil {
		t.Fatal(err)
	}
	plain, calls := func() *plan.Graph { return &plan.Graph{} }, func() *plan.Graph { return &plan.Graph{Nodes: []plan.Node{{Calls: &plan.Calls{}}}} }
	byManifest := func() *plan.Graph {
		return &plan.Graph{Nodes: []plan.Node{{Kind: plan.Sink, Sink: &plan.Location{ByManifest: true}}}}
	}
	run := func(r plan.RunSpec) *plan.Graph { return &plan.Graph{Run: &r} }
	position := &plan.Graph{Nodes: []plan.Node{{Source: &plan.Input{OnlyNew: true}, Connector: &plan.Connector{}}}}
	for i, test := range []struct {
		graph               *plan.Graph
		env                 *api.Environment
		said, version, want uint32
		refusal             string
	}{
		{graph: plain(), said: 0, version: 1, want: 0},
		{graph: plain(), said: 1, version: 1, want: 1},
		{graph: plain(), said: 1, version: 2, want: 1},
		{graph: plain(), said: 1, version: 3, want: 1},
		{graph: calls(), said: 1, version: 2, want: 2},
		{graph: calls(), said: 2, version: 3, want: 2},
		{graph: plain(), env: &api.Environment{}, said: 2, version: 2, want: 2},
		{graph: plain(), said: 1, version: 0, refusal: "upgrade and start all masters first"},
		{graph: calls(), said: 2, version: 1, refusal: "upgrade and start all masters first"},
		{graph: &plan.Graph{Nodes: []plan.Node{{Connector: &plan.Connector{}}}}, said: 2, version: 1, refusal: "upgrade and start all masters first"},
		{graph: plain(), env: &api.Environment{}, said: 1, version: 1, refusal: "upgrade and start all masters first"},
		{graph: plain(), said: 2, version: 2, refusal: "submit it with version 1.8"},
		{graph: run(plan.RunSpec{}), said: 1, version: 2, want: 1},
		{graph: run(plan.RunSpec{ID: "a"}), said: 3, version: 3, want: 3},
		{graph: run(plan.RunSpec{ID: "a"}), said: 3, version: 2, refusal: "need version 3 of the cluster"},
		{graph: run(plan.RunSpec{MaxFiles: 1}), said: 3, version: 2, refusal: "need version 3 of the cluster"},
		{graph: &plan.Graph{Run: &plan.RunSpec{}, Nodes: []plan.Node{{Needs: plan.Needs{MemoryBytes: 1 << 30}}}}, said: 1, version: 2, refusal: "with RunOn"},
		{graph: run(plan.RunSpec{ID: "a"}), said: 3, version: 4, want: 3},
		{graph: run(plan.RunSpec{ID: "a", Redo: true}), said: 4, version: 4, want: 4},
		{graph: run(plan.RunSpec{ID: "a", Rebuild: true}), said: 4, version: 3, refusal: "need version 4"},
		{graph: byManifest(), said: 4, version: 4, want: 4},
		{graph: byManifest(), said: 4, version: 3, refusal: "sink.CommitByManifest need version 4"},
		{graph: run(plan.RunSpec{ID: "a"}), said: 4, version: 4, refusal: "submit it with version 1.10"},
		{graph: position, said: 2, version: 3, refusal: "submit it with version 1.9"},
		{graph: calls(), said: api.Protocol + 1, version: 2, refusal: "newer than the cluster's masters"},
	} {
		g := test.graph
		g.PlanVersion = plan.Version
		g.Nodes = append(g.Nodes, plan.Node{Filtered: []int{1}}, plan.Node{Exchange: &plan.Shuffle{Optional: true}})
		r := &api.SubmitRequest{Plugin: sum, Protocol: test.said, Environment: test.env}
		have, err := c.leader().master.leading.Load().submission(t.Context(), r, g, clusterVersion{number: test.version})
		if (err != nil) != (test.refusal != "") || err != nil && !strings.Contains(err.Error(), test.refusal) {
			t.Errorf("case %d: %v", i, err)
		}
		if latest := test.version >= 2; err == nil && (have.Code.Protocol != test.want || have.Unlisted != latest || g.Filters() != latest || g.HasOptional() != latest) {
			t.Errorf("case %d: %+v, with %+v", i, have, g)
		}
		if err == nil && (g.PlanVersion > 1) != (test.version > 3) {
			t.Errorf("case %d: plans of version %d", i, g.PlanVersion)
		}
		if legacy := test.version < 3; err == nil && (have.Legacy != legacy || (g.PlanVersion == 0) != legacy || legacy && g.Run != nil) {
			t.Errorf("case %d: legacy %t, for plans of version %d", i, have.Legacy, g.PlanVersion)
		}
	}
}

// TestLargeQuarantineByVersion checks that no master or job of version 1.8 gets a limit that needs staged IDs.
func TestLargeQuarantineByVersion(t *testing.T) {
	c := newCluster(t, 1)
	sum, err := c.plugin(c.client())
	if err != nil {
		t.Fatal(err)
	}
	for _, settings := range []*api.Settings{{MaxFailedRecords: 10_000}, {MaxFailedRecords: 10_001}, {MaxFailedShare: 0.01}} {
		for refusal, version := range map[string]struct {
			masters uint32
			job     uint32
		}{"": {3, plan.Version}, "need version 3 of the cluster": {2, plan.Version}, "built with version 1.9": {3, 0}} {
			if settings.GetMaxFailedRecords() == 10_000 {
				refusal = ""
			}
			g := &plan.Graph{PlanVersion: version.job, Nodes: []plan.Node{{Kind: plan.Sink, Sink: &plan.Location{Path: "/out"}}}}
			r := &api.SubmitRequest{Plugin: sum, Settings: settings}
			_, err := c.leader().master.leading.Load().submission(t.Context(), r, g, clusterVersion{number: version.masters})
			if (err != nil) != (refusal != "") || err != nil && !strings.Contains(err.Error(), refusal) {
				t.Errorf("%v, versions %+v: %v", settings, version, err)
			}
		}
	}
}
