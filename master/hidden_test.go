package master

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// TestWorkersLearnWhatIsHidden checks that the steps of outputs know what a master hides.
func TestWorkersLearnWhatIsHidden(t *testing.T) {
	dir := t.TempDir()
	for _, err := range []error{
		os.Mkdir(dir+"/keys", 0o700), os.WriteFile(dir+"/keys/secret", nil, 0o600), os.Symlink(".", dir+"/link"), os.Mkdir(dir+"/counts", 0o700),
		os.MkdirAll(dir+"/private/counts", 0o700),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	c := newCluster(t, 1)
	m := c.masters[0]
	m.stop()
	m.config.Hide = []string{dir + "/keys/secret", dir + "/private"}
	c.start(m)
	c.idleWorker()
	for output, refused := range map[string]bool{
		dir + "/keys": true, dir + "/private/counts": true, "file://" + dir + "/link/keys": true, m.config.Dir + "/plugins": true, dir + "/counts": false,
	} {
		graph, err := twoStages(output, 1).Plan()
		if err != nil {
			t.Fatal(err)
		}
		graph.Nodes[2].Sink.Mode = plan.Append
		id := "job-" + strings.NewReplacer(":", "", "/", "-").Replace(filepath.Base(filepath.Dir(output))+"/"+filepath.Base(output))
		c.submit(&api.SubmitRequest{Id: id, Graph: api.GraphOf(graph)})
		var j *api.Job
		eventually(t, "the job has begun or failed", func() bool {
			j, err = c.client().GetJob(t.Context(), &api.GetJobRequest{Id: id})
			return err == nil && j.GetState() != "waiting"
		})
		if strings.Contains(j.GetError(), "Fletch hides") != refused {
			t.Errorf("%s: %s: %s", output, j.GetState(), j.GetError())
		}
		if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: id}); err != nil && !refused { // or the next one would wait
			t.Error(err)
		}
	}
}
