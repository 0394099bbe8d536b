package master

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/storage"
	"fletch/storage/object"
	"fletch/storage/object/objecttest"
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

// TestRetryPublishing gives the answers of a store that fails. An outage is reported after two minutes, in which the try seems to hang.
func TestRetryPublishing(t *testing.T) {
	m := newCluster(t, 1).leader().master
	refused := fault.WithClass(fault.Permanent, errTest)
	for name, test := range map[string]struct {
		answers []error // the last one is repeated; errHangs never comes
		is      error
		says    string
		most    time.Duration
	}{
		"leftovers":                 {[]error{storage.ErrLeftovers}, storage.ErrLeftovers, "", 5 * time.Minute},
		"leftovers, then no answer": {[]error{storage.ErrLeftovers, errHangs}, storage.ErrLeftovers, "", 5 * time.Minute},
		"leftovers, then doubt":     {[]error{storage.ErrLeftovers, storage.ErrMaybePublished}, storage.ErrLeftovers, "", 5 * time.Minute},
		"published, then no answer": {[]error{storage.ErrPublished, errHangs}, storage.ErrPublished, "may have published more", 2 * publishTimeout},
		"published, then refused":   {[]error{storage.ErrPublished, refused}, storage.ErrPublished, "may have published more", 7 * time.Minute},
		"published, then complete":  {[]error{storage.ErrPublished, nil}, nil, "", 5 * time.Minute},
		"no answer":                 {[]error{errHangs}, storage.ErrMaybePublished, "contains job-1", 2 * publishTimeout},
		"refused":                   {[]error{refused}, refused, "", 5 * time.Minute},
		// The other masters try after this one has failed.
		"refused, but published": {[]error{refused, fault.WithClass(fault.Permanent, storage.ErrPublished)}, storage.ErrPublished, "", 5 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, publish := time.Now(), &fallback[struct{}]{master: m, local: slowAnswers(t.Context(), test.answers)}
				err := (&leader{Master: m, ctx: t.Context()}).retryPublishing("job-1", publish, func(string) {})
				if took := time.Since(began); !errors.Is(err, test.is) || !strings.Contains(fmt.Sprint(err), test.says) || took > test.most {
					t.Errorf("after %v: %v", took, err)
				}
			})
		})
	}
}

func slowAnswers(ctx context.Context, answers []error) func() (struct{}, error) {
	return func() (struct{}, error) {
		err := answers[0]
		answers = answers[min(1, len(answers)-1):]
		if !retryable(err) {
			return struct{}{}, err
		}
		var answered <-chan time.Time
		if !errors.Is(err, errHangs) {
			answered = time.After(2*time.Minute + time.Second)
		}
		select {
		case <-answered:
		case <-ctx.Done():
		}
		return struct{}{}, err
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
