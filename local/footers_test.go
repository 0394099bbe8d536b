package local

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// webServer is a provider that is remote, but no store.
type webServer struct {
	provider.Versioned
	opened atomic.Int32
}

var webServers atomic.Int32

func (w *webServer) OpenRange(context.Context, plan.FileRange) (provider.File, error) {
	w.opened.Add(1)
	return nil, context.Canceled
}

// Only an object store keeps a footer for the tasks. A stage that starts at once fetches its own.
func TestFootersAreFetchedFromStores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, web, scheme := objecttest.NewDistant(t), new(webServer), fmt.Sprint("http", webServers.Add(1))
		provider.Register(scheme, web)
		splits := map[int][]plan.Split{}
		for i, path := range []string{d.Root + "x", scheme + "://server/x", d.Root + "first"} {
			splits[i] = []plan.Split{{Files: []plan.FileRange{{Path: path, Length: 100, Size: 100, Blocks: true, Stamp: " 1"}}}}
		}
		stop := fetchFooters(t.Context(), []plan.Stage{{Root: 2}, {Root: 0, Parents: []int{0}}}, splits)
		synctest.Wait()
		stop()
		if store, server := d.Cost().Requests, web.opened.Load(); store != 1 || server != 0 {
			t.Errorf("%d requests to the store and %d to the web server, want 1 and 0", store, server)
		}
	})
}
