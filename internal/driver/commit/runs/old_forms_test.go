package runs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestKeysOfAPathAsItWasSpelled(t *testing.T) {
	for _, path := range []string{"/b", "/b/", "/./b", "file:///b"} {
		j := list(t, t.TempDir(), "job")
		sink := &j.Graph.Nodes[1]
		sink.Sink.Path = path
		const record = `{"format":2,"runs":[{"name":"monday","sinks":[%[1]q,%[2]q],"follows":{%[1]q:["sunday"]},
			"outputs":[{"key":%[1]q,"id":"old-1","state":"decided"}]}]}`
		text := fmt.Appendf(nil, record, hash(path)+".0.1/1", hash("/a")+".0.1/1")
		must(t, os.WriteFile(filepath.Join(j.Graph.Run.Dir, j.key()), text, 0o600))
		snapshot, err := j.Read(t.Context())
		must(t, err)
		run, key := snapshot.Runs[0], Key(j.Graph, sink)
		if run.Output(key).ID != "old-1" || len(run.Follows[key]) != 1 || !slices.Equal(run.Sinks, SinkKeys(j.Graph)) {
			t.Errorf("for %s, the record has %+v", path, run)
		}
	}
}
