//go:build integration

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
)

// ask returns the answer of the masters' API.
func ask(t *testing.T, c *harness.Cluster, path string) string {
	t.Helper()
	return c.Leader(t).Get(t, "/api/v1/"+path)
}

// names returns the names of all values in a text of JSON, each with its place. Lists count by their first element.
func names(t *testing.T, text string) []string {
	t.Helper()
	found := map[string]bool{}
	var visit func(place string, v any)
	visit = func(place string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for name, inner := range v {
				found[place+name] = true
				visit(place+name+".", inner)
			}
		case []any:
			if len(v) > 0 {
				visit(place, v[0])
			}
		}
	}
	var all any
	harness.Must(t, json.Unmarshal([]byte(text), &all))
	visit("", all)
	delete(found, "workers.reason") // it comes and goes with the faults that other tests cause
	return slices.Sorted(maps.Keys(found))
}

// TestAPI sees that the API names things as commands do.
func TestAPI(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	id := c.Detach(t, plugin(t, "unruly"), "--output", t.TempDir()+"/out")
	c.Run(t, 0, "job", "wait", "--quiet", id)
	for _, test := range []struct {
		path, more string
		command    []string
	}{
		{"jobs/" + id, "progress running", []string{"job", "status", "--json", id}},
		{"cluster", "decisions decisions.level decisions.text decisions.time", []string{"cluster", "status", "--json"}},
	} {
		want := slices.DeleteFunc(names(t, c.Run(t, 0, test.command...).Stdout), func(name string) bool { return strings.HasPrefix(name, "jobs") })
		want = slices.Sorted(slices.Values(append(want, strings.Fields(test.more)...)))
		if got := names(t, ask(t, c, test.path)); !slices.Equal(got, want) {
			t.Errorf("%s has\n%v\nand not, as %v,\n%v", test.path, got, test.command, want)
		}
	}
	if text := ask(t, c, "jobs/"+id+"/journal"); !strings.HasPrefix(text, fmt.Sprintf(`{"event":"job","format":1,"id":%q`, id)) {
		t.Errorf("the journal begins with %.100s", text)
	}
	if text := ask(t, c, "jobs/"+id+"/logs"); !strings.Contains(text, `"text":"split `) {
		t.Errorf("the log is %.300s", text)
	}
	if text := ask(t, c, "jobs/"+id+"/report"); !strings.HasPrefix(text, "<!doctype html>") {
		t.Errorf("the report begins with %.100s", text)
	}
}

// TestGatewayMoves kills the leader. The next request through fletch dashboard gets its answer from another one.
func TestGatewayMoves(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, size)
	address, key, _ := strings.Cut(c.Serve(t, "dashboard"), "#key=")
	before := c.Leader(t)
	for _, kill := range []bool{false, true} {
		if kill {
			fletch.Kill(t, before.PID)
		}
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address+"api/v1/cluster", http.NoBody)
		harness.Must(t, err)
		r.Header.Set("Authorization", "Bearer "+key)
		reply, err := http.DefaultClient.Do(r)
		harness.Must(t, err)
		text, err := io.ReadAll(reply.Body)
		harness.Must(t, errors.Join(err, reply.Body.Close()))
		if reply.StatusCode != http.StatusOK || strings.Contains(string(text), `"leader":"`+before.Address+`"`) == kill {
			t.Errorf("the leader was killed: %t, answer: %s %s", kill, reply.Status, text)
		}
	}
	harness.Must(t, c.Up())
}
