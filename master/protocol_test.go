package master

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"fletch/api"
	"fletch/fault"
)

func TestNewClusterWithoutOneMaster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.masters[2].stop() // before the first election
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
