package master

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/test/fakebuild"
)

func TestNewClusterWithoutOneMaster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.masters[2].stop() // before the first election
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 1)})
}

func TestCallersOfOtherProtocolsAreRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	for _, build := range fakebuild.Others() {
		ctx, conn := build.Dial(t, c.leader().config.Listen)
		refusals := map[string]error{}
		_, refusals["master"] = api.NewClusterClient(conn).Ping(ctx, &api.PingRequest{})
		submission := &api.SubmitRequest{Id: "job-1", Graph: twoStages("/out", 1)}
		_, refusals["client"] = api.NewClusterClient(conn).Submit(ctx, submission)
		stream, err := api.NewWorkersClient(conn).Connect(ctx)
		if err != nil {
			t.Fatal(err)
		}
		_, refusals["worker"] = stream.Recv()

		advice := build.Advice("upgrade this program", "use the cluster's version")
		for caller, err := range refusals {
			err = api.FromStatus(err)
			if fault.ClassOf(err) != fault.Permanent || !strings.Contains(fmt.Sprint(err), advice) {
				t.Errorf("a %s of protocol %d: %v", caller, build, err)
			}
		}
	}
}

func TestMasterOfOtherProtocolCannotJoin(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	for _, build := range fakebuild.Others() {
		_, err := c.client().AddMaster(t.Context(), &api.AddMasterRequest{Id: "new", Address: build.Master(t)})
		if !strings.Contains(fmt.Sprint(err), "start it with this cluster's version") {
			t.Errorf("protocol %d: %v", build, err)
		}
	}
}
