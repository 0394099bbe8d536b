package master

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"fletch/api"
	"fletch/fault"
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
		{0, current, latestVersion, ""},
		{0, &api.PingReply{Tokens: true, Version: latestVersion + 1}, latestVersion, ""},
		{2, &api.PingReply{Tokens: true, Version: 2}, 2, "b runs an earlier fletch"},
		{0, released, 1, "b runs an earlier fletch"},
		{0, nil, 1, "b has not answered yet"},
		{2, nil, 2, "b has not answered yet"},
		{3, nil, 3, "b has not answered yet"},
		{4, nil, 4, "b has not answered yet"},
		{latestVersion, nil, latestVersion, ""},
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

func TestNewClusterWithoutOneMaster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.masters[2].stop() // before the first election, so it never tells its version
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 1)})
}

func TestOtherProtocolsAreRefused(t *testing.T) {
	c := newCluster(t, 1)
	for protocol, advice := range map[uint32]string{
		0:                "rebuild the job",
		api.Protocol - 1: "rebuild the job",
		api.Protocol + 1: "newer than the cluster's masters: upgrade them",
	} {
		r := &api.SubmitRequest{Id: "job-1", Graph: twoStages("/out", 1), Protocol: protocol}
		_, err := c.client().Submit(t.Context(), r)
		if fault.ClassOf(err) != fault.Permanent || !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("protocol %d: %v", protocol, err)
		}
	}
}

func TestJobsNeedAllMastersUpgraded(t *testing.T) {
	l := newCluster(t, 1).leader().master.leading.Load()
	version := lowestVersion(0, map[string]*api.PingReply{"b": {Tokens: true, Version: latestVersion - 1}})
	_, err := l.submission(t.Context(), &api.SubmitRequest{Protocol: api.Protocol}, &plan.Graph{}, version)
	if !strings.Contains(fmt.Sprint(err), "b runs an earlier fletch: upgrade and start all masters") {
		t.Errorf("the job is answered with %v", err)
	}
}
