package history

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"fletch/client"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// history is what clients did in one round, with the results.
type history struct {
	t       *testing.T
	masters []*process
	prefix  string // of the round's jobs
	began   time.Time
	plugin  string // a file in place of a plugin: masters don't look inside
	sha256  string
	dir     string // for outputs

	mu         sync.Mutex
	operations []porcupine.Operation
	jobs       int // submitted, or about to be
}

func newHistory(t *testing.T, masters []*process, prefix string) *history {
	t.Helper()
	h := &history{t: t, masters: masters, prefix: prefix, began: time.Now(), dir: t.TempDir()}
	h.plugin = filepath.Join(h.dir, "plugin.so")
	must(t, os.WriteFile(h.plugin, []byte(prefix), 0o600))
	sum := sha256.Sum256([]byte(prefix))
	h.sha256 = hex.EncodeToString(sum[:])
	return h
}

func (h *history) now() int64 { return int64(time.Since(h.began)) }

// add records a call. If the result is unknown, the call may take effect at any later time.
func (h *history) add(client int, c call, began int64, a *answer) {
	o := porcupine.Operation{ClientId: client, Input: c, Call: began, Output: a, Return: h.now()}
	if a == nil {
		o.Output, o.Return = nil, math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations = append(h.operations, o)
}

// newJob returns the name of a new job.
func (h *history) newJob() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.jobs++
	return fmt.Sprint(h.prefix, h.jobs)
}

// someJob returns the name of one of the latest jobs, which may not exist yet.
func (h *history) someJob(r *rand.Rand) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return fmt.Sprint(h.prefix, max(1, h.jobs+1-r.IntN(5)))
}

// run is one client. It works until ctx ends, which does not interrupt its calls.
func (h *history) run(ctx context.Context, number int, r *rand.Rand) {
	var addresses []string
	for _, m := range h.masters {
		addresses = append(addresses, m.address)
	}
	cluster, err := client.New(client.Config{Masters: addresses, Timeout: testTimeout})
	if err != nil {
		h.t.Error(err)
		return
	}
	defer cluster.Close()
	for ctx.Err() == nil {
		switch r.IntN(10) {
		case 0, 1:
			h.write(number, r, call{submit, h.newJob()}, func(ctx context.Context, id string) error { return h.submit(ctx, cluster, id) })
		case 2:
			h.write(number, r, call{submit, h.someJob(r)}, func(ctx context.Context, id string) error { return h.submit(ctx, cluster, id) })
		case 3:
			h.write(number, r, call{cancel, h.someJob(r)}, func(ctx context.Context, id string) error {
				_, err := cluster.Cancel(ctx, id, "")
				return err
			})
		case 4, 5:
			h.read(ctx, number, r, call{do: list})
		default:
			h.read(ctx, number, r, call{get, h.someJob(r)})
		}
		<-time.After(time.Duration(r.IntN(10)) * time.Millisecond)
	}
}

// write changes something as users do: the client repeats the call until there is an answer. Some clients give up early.
func (h *history) write(number int, r *rand.Rand, c call, do func(ctx context.Context, id string) error) {
	limit := testTimeout
	if r.IntN(8) == 0 {
		limit = time.Duration(r.IntN(100)) * time.Millisecond
	}
	ctx, stop := context.WithTimeout(context.Background(), limit)
	defer stop()
	began := h.now()
	err := do(ctx, c.job)
	switch {
	case err == nil:
		h.add(number, c, began, &answer{})
	case ctx.Err() != nil:
		h.add(number, c, began, nil)
	case c.do == cancel && fault.ClassOf(err) != fault.Retryable: // it does not exist, or has ended
		h.add(number, c, began, &answer{refused: true})
	default:
		h.t.Errorf("%s %s: %v", c.do, c.job, err)
	}
}

// submit submits a job with some short tasks that write nothing for others.
func (h *history) submit(ctx context.Context, cluster *client.Client, id string) error {
	if err := cluster.PutPlugin(ctx, h.plugin, h.sha256); err != nil {
		return err
	}
	_, err := cluster.Submit(ctx, client.Submission{ID: id, Plugin: h.sha256, Program: h.sha256, Graph: &plan.Graph{Job: "test", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Range", Site: "test:1", Type: "int64", Source: &plan.Input{Items: tasks, ItemBytes: 32 << 20}},
		{ID: 1, Kind: plan.Sink, Op: "Write", Site: "test:2", Type: "int64", Inputs: []int{0}, Sink: &plan.Location{Path: filepath.Join(h.dir, id), Suffix: ".txt"}},
	}}})
	return err
}

// read asks one master after the other until one answers. A question without an answer has no effect.
func (h *history) read(ctx context.Context, number int, r *rand.Rand, c call) {
	for ctx.Err() == nil {
		m := h.masters[r.IntN(len(h.masters))]
		began := h.now()
		a, err := h.ask(ctx, m.peer, c)
		if err == nil {
			h.add(number, c, began, a)
			return
		}
		if fault.ClassOf(err) == fault.Permanent {
			h.t.Errorf("%s %s: %v", c.do, c.job, err)
			return
		}
	}
}

// readWait is how long a master may take to answer. A paused master may answer when it continues. By then there are calls that were made
// after its successor had taken over.
const readWait = 500 * time.Millisecond

// ask asks one master.
func (h *history) ask(ctx context.Context, master api.ClusterClient, c call) (*answer, error) {
	ctx, stop := context.WithTimeout(ctx, readWait)
	defer stop()
	a := &answer{jobs: map[string]job{}}
	if c.do == get {
		j, err := master.GetJob(ctx, &api.GetJobRequest{Id: c.job})
		if _, none := errors.AsType[*api.NotFound](err); none {
			return &answer{refused: true}, nil
		}
		a.jobs[c.job] = jobOf(j)
		return a, err
	}
	h.mu.Lock()
	limit := h.jobs + 100 // others may submit more meanwhile; those of earlier rounds come last
	h.mu.Unlock()
	reply, err := master.ListJobs(ctx, &api.ListJobsRequest{Limit: int32(limit)})
	for _, j := range reply.GetJobs() {
		if strings.HasPrefix(j.GetId(), h.prefix) {
			a.jobs[j.GetId()] = jobOf(j)
		}
	}
	return a, err
}
