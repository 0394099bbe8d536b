package engine_test

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"fletch/engine"
	"fletch/engine/httpcall"
)

// TestFinalHidesNoStatus has a function that marks the errors of httpcall again. Their status still tells an outage from bad requests.
func TestFinalHidesNoStatus(t *testing.T) {
	for _, c := range []struct {
		added  int64
		status int
		fails  bool
	}{{1, http.StatusUnauthorized, true}, {5, http.StatusNotFound, false}} {
		opts := options{Name: "text", Saved: t.TempDir(), Tasks: 2}
		if _, _, _, err := callRange(t.Context(), t, 30, new(service), opts); err != nil {
			t.Fatal(err)
		}
		s := &service{fail: func(context.Context, int64, int) error {
			return engine.Final(fmt.Errorf("look up: %w", httpcall.Check(&http.Response{StatusCode: c.status, Body: http.NoBody})))
		}}
		if _, _, _, err := callRange(t.Context(), t, 30+c.added, s, opts); (err != nil) != c.fails {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
