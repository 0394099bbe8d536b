package master

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
)

// buckets holds an *objecttest.Memory for each name in the scheme memory.
var buckets sync.Map

func init() {
	object.Register("memory", func(_ context.Context, bucket string, _ url.Values) (object.Client, error) {
		m, _ := buckets.Load(bucket)
		return m.(object.Client), nil
	})
}

var bucketNumber atomic.Int32

// TestJobSaysWhatIsPublished runs jobs with two outputs. The store refuses each request of publishing in turn, and all later ones.
func TestJobSaysWhatIsPublished(t *testing.T) {
	c := newCluster(t, 1)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 1, Attempt: func(_ context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		result := &api.Result{}
		for _, sink := range []int{1, 2} {
			part, err := fakeworker.WritePart(job, start.GetAttempt(), sink, 0, "line\n")
			if err != nil {
				return fakeworker.Failed(start, err)
			}
			result.Parts = append(result.Parts, part)
		}
		return fakeworker.Succeeded(start, result)
	}})
	withLeftovers := 0
	for allowed, hit := int32(0), true; hit; allowed++ {
		id := fmt.Sprint("job-", bucketNumber.Add(1))
		root := "memory://" + id + "/"
		var requests atomic.Int32 // since the master has read the first part's record
		m := &objecttest.Memory{Fail: func(method, key string) error {
			counts := requests.Load() > 0 || method == "Get" && strings.HasPrefix(key, "a/_temporary/job")
			if !counts || requests.Add(1) <= allowed {
				return nil
			}
			return fault.WithClass(fault.Permanent, errTest)
		}}
		buckets.Store(id, m)
		c.submit(&api.SubmitRequest{Id: id, Graph: twoOutputs(root+"a", root+"b")})
		j := c.wait(id)
		hit = requests.Load() > allowed
		states, _, _ := strings.Cut(j.GetError(), ": ")
		states, _, _ = strings.Cut(states, "but not in")
		for _, name := range []string{"a", "b"} {
			says := j.GetState() == "succeeded" || strings.Contains(states, "published") && strings.Contains(states, root+name)
			if published := m.Has(name + "/_SUCCESS"); published && !says || !published && j.GetState() == "succeeded" {
				t.Errorf("after %d requests %s is published: %t, but the job has %s: %s", allowed, name, published, j.GetState(), j.GetError())
			}
		}
		if hit && j.GetState() == "succeeded" && strings.Contains(fmt.Sprint(j.GetEvents()), "temporary files") {
			withLeftovers++
		}
	}
	if withLeftovers == 0 {
		t.Error("no job has succeeded although it could not clean up")
	}
}

func twoOutputs(a, b string) *api.Graph {
	nodes := []plan.Node{{ID: 0, Kind: plan.Source, Op: "Range", Site: "test:1", Type: "value: int64", Source: &plan.Input{Items: 1, ItemBytes: 8}}}
	for _, path := range []string{a, b} {
		nodes = append(nodes, plan.Node{
			ID: len(nodes), Kind: plan.Sink, Op: "Write", Site: "test:2", Type: "value: int64", Inputs: []int{0}, Sink: &plan.Location{Path: path, Suffix: ".txt"},
		})
	}
	return api.GraphOf(&plan.Graph{Job: "test", Nodes: nodes})
}
