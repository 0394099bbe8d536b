package master

import (
	"context"
	"testing"
	"testing/synctest"
)

// A caller reads what its function has written, so it must not return while the loop still runs that function.
func TestDoOutlastsTheTerm(t *testing.T) {
	m := newCluster(t, 1).leader().master
	synctest.Test(t, func(t *testing.T) {
		term, end := context.WithCancel(t.Context())
		l := &leader{Master: m, ctx: term, calls: make(chan func())}
		returned := make(chan error, 1)
		go func() {
			returned <- l.do(t.Context(), func() {
				end()
				if synctest.Wait(); len(returned) > 0 {
					t.Error("do has returned before its function")
				}
			})
		}()
		call := <-l.calls
		call()
		if err := <-returned; err != nil {
			t.Error(err)
		}
	})
}
