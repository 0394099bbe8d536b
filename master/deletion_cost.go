package master

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/sys/kube"
)

// deletionCosts rank the workers by what their removal costs. A Deployment that shrinks deletes the pods with the lowest cost first.
type deletionCosts map[string]int

const (
	costIdle = iota // also of a pod without the annotation
	costBusy
	costHolder
)

// annotateInterval limits the load on the API server, which stores a pod again for each change.
const annotateInterval = 5 * time.Second

// annotatePods copies the costs of workers to their pods until the term ends. Workers can't do that: they run the code of users, and so get
// no access to the API. Each pod is patched once at first, because an earlier leader may have left any cost.
func (l *leader) annotatePods() {
	defer l.config.Kubernetes.Close()
	stored, failing := deletionCosts{}, false
	for l.ctx.Err() == nil {
		var wanted deletionCosts
		err := l.do(l.ctx, func() { wanted = l.deletionCosts() })
		if err == nil {
			err = stored.update(l.ctx, l.config.Kubernetes, l.config.WorkerPods, wanted)
		}
		if err != nil && !failing && l.ctx.Err() == nil {
			l.config.Log.Warn("scaling down may remove busy workers: let the masters reach the Kubernetes API and patch pods", "error", err)
		}
		failing = err != nil
		backoff.Sleep(l.ctx, annotateInterval) //nolint:errcheck // the loop checks the context
	}
}

func (l *leader) deletionCosts() deletionCosts {
	costs := deletionCosts{}
	for _, w := range l.lead.Workers(time.Now()) {
		costs[w.GetId()] = costIdle
		if w.GetRunning() > 0 {
			costs[w.GetId()] = costBusy
		}
	}
	for _, id := range l.lead.Demand().Holders {
		costs[id] = costHolder
	}
	return costs
}

// update patches the pods whose cost in c is not the wanted one. Workers choose their own names, so the prefix protects other pods.
// It stops at the first error, to spare an overloaded server. The order is random, so a pod that always fails does not block the others.
func (c deletionCosts) update(ctx context.Context, client *kube.Client, prefix string, wanted deletionCosts) error {
	maps.DeleteFunc(c, func(pod string, old int) bool {
		cost, ok := wanted[pod]
		return !ok || cost != old
	})
	for pod, cost := range wanted {
		if _, ok := c[pod]; ok || !strings.HasPrefix(pod, prefix) {
			continue
		}
		patch := fmt.Sprintf(`{"metadata":{"annotations":{"controller.kubernetes.io/pod-deletion-cost":"%d"}}}`, cost)
		if err := client.Patch(ctx, "pods", pod, patch); err != nil && !errors.Is(err, kube.ErrNotFound) {
			return err
		}
		c[pod] = cost
	}
	return nil
}
