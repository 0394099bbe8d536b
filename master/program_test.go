package master

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/grpc"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/master/state"
	"fletch/plugins"
)

// TestOwnProgram asks masters for their own program. They have it without an upload, send it, and store it for the next process.
func TestOwnProgram(t *testing.T) {
	c := newCluster(t, 1)
	client := c.client()
	sum, err := plugins.ThisSum()
	if err != nil {
		t.Fatal(err)
	}
	reply, err := client.HavePlugin(t.Context(), &api.HavePluginRequest{Sha256: sum})
	if err != nil || !reply.GetHave() {
		t.Fatalf("the master does not have its own program: %v", err)
	}
	stream, err := client.GetPlugin(t.Context(), &api.GetPluginRequest{Sha256: sum})
	if err != nil {
		t.Fatal(err)
	}
	first, err := stream.Recv()
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(plugins.ThisFile); err != nil || first.GetSize() != info.Size() {
		t.Errorf("it sends a program of %d bytes (%v)", first.GetSize(), err)
	}
	eventually(t, "the program is stored", func() bool {
		stored, _, err := plugins.Sum(filepath.Join(c.masters[0].config.Dir, "plugins", sum))
		return err == nil && stored == sum
	})
}

// sameMachineMaster is another master on this machine. It stores nothing, but notes whether it was given a link to a file.
type sameMachineMaster struct {
	api.ClusterClient
	place  string
	file   os.FileInfo
	linked bool
}

func (m *sameMachineMaster) HavePlugin(context.Context, *api.HavePluginRequest, ...grpc.CallOption) (*api.HavePluginReply, error) {
	return &api.HavePluginReply{File: m.place}, nil
}

func (m *sameMachineMaster) StorePlugin(context.Context, ...grpc.CallOption) (grpc.ClientStreamingClient[api.PluginChunk, api.PutPluginReply], error) {
	if left, err := os.Stat(m.place); err == nil {
		m.linked = os.SameFile(left, m.file)
	}
	return nil, errors.New("it stores nothing")
}

// TestProgramIsNotLinked gives another master this program and a plugin. The program's file may change later, so the other one gets a copy.
func TestProgramIsNotLinked(t *testing.T) {
	plugin := filepath.Join(t.TempDir(), "plugin")
	if err := os.WriteFile(plugin, []byte("a plugin"), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{plugins.ThisFile: false, plugin: true} {
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		to := &sameMachineMaster{place: filepath.Join(filepath.Dir(plugin), ".left-1")}
		if to.file, err = f.Stat(); err != nil {
			t.Fatal(err)
		}
		if err := give(t.Context(), to, "", f); err == nil {
			t.Error("the other master has stored it")
		}
		if to.linked != want {
			t.Errorf("%s: linked %t, want %t", path, to.linked, want)
		}
	}
}

// TestPlansOfMixedVersions has a leader that knows of a master before version 1.2. It must not use commands that this master does not know.
func TestPlansOfMixedVersions(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader := c.leader().master
	if have := leader.negotiateFeatures(t.Context()); have != (missingFeatures{}) {
		t.Errorf("masters of this version: %+v", have)
	}
	other := leader.others()[1]
	old := "a at " + other
	for _, test := range []struct {
		reply *api.PingReply
		want  missingFeatures
	}{
		{&api.PingReply{Id: "a", Protocol: 1, Lookups: true, Outputs: true, Tokens: true}, missingFeatures{filters: old, protocol: old}},
		{&api.PingReply{Id: "a", Protocol: 1, Lookups: true}, missingFeatures{outputModes: old, tokens: old, filters: old, protocol: old}},
		{&api.PingReply{Id: "a", Protocol: 1}, missingFeatures{lookups: old, outputModes: old, tokens: old, filters: old, protocol: old}},
		{&api.PingReply{Id: "a"}, missingFeatures{programs: old, lookups: old, outputModes: old, tokens: old, filters: old, protocol: old}},
	} {
		leader.upToDate.Store(other, test.reply)
		if have := leader.negotiateFeatures(t.Context()); have != test.want {
			t.Errorf("with a master that answers %v: %+v, want %+v", test.reply, have, test.want)
		}
	}
}

// TestOptionalNeedsAllMasters submits a small sort before and after the leader learns of a master before version 1.8.
func TestOptionalNeedsAllMasters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader := c.leader().master
	for known, stages := range map[bool]int{true: 2, false: 4} {
		for _, other := range leader.others() {
			leader.upToDate.Store(other, &api.PingReply{Id: "a", Protocol: 1, Lookups: true, Outputs: true, Tokens: true, Filters: known})
		}
		graph := &plan.Graph{Job: "sort", RowBytes: true, Nodes: []plan.Node{
			{ID: 0, Op: "Range", Source: &plan.Input{Items: 1, ItemBytes: 8}},
			{ID: 1, Op: "keep", Kind: plan.Exchange, Inputs: []int{0}, Exchange: &plan.Shuffle{Partitioning: plan.ByRange, Optional: true}},
			{ID: 2, Op: "sample", Kind: plan.Exchange, Inputs: []int{0}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing, Thin: true}},
			{ID: 3, Op: "bounds", Kind: plan.Exchange, Inputs: []int{2}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing}},
			{ID: 4, Op: "SortBy", Kind: plan.Exchange, Inputs: []int{0}, Sides: []int{3}, Exchange: &plan.Shuffle{Partitioning: plan.ByRange}},
			{ID: 5, Op: "Write", Kind: plan.Sink, Inputs: []int{4}, Sink: &plan.Location{Path: filepath.Join(t.TempDir(), "out")}},
		}}
		id := fmt.Sprint("job-", known)
		c.submit(&api.SubmitRequest{Id: id, Graph: api.GraphOf(graph)})
		leader.replica.Read(func(s *state.Machine) {
			if j := s.Job(id); len(j.Stages) != stages || !j.MadeOf(graph) {
				t.Errorf("all masters know optional exchanges: %v; the stages are %+v", known, j.Plan())
			}
		})
	}
}

// TestFiltersNeedAllMasters submits a join before and after the leader learns of a master before version 1.8.
func TestFiltersNeedAllMasters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader := c.leader().master
	for i, want := range []bool{true, false} {
		for _, other := range leader.others() {
			leader.upToDate.Store(other, &api.PingReply{Id: "a", Protocol: 1, Lookups: true, Outputs: true, Tokens: true, Filters: want})
		}
		graph := &plan.Graph{Job: "join", RowBytes: true, Nodes: []plan.Node{
			{ID: 0, Op: "Range", Source: &plan.Input{Items: 1, ItemBytes: 8}},
			{ID: 1, Op: "left", Kind: plan.Exchange, Inputs: []int{0}, Exchange: &plan.Shuffle{}},
			{ID: 2, Op: "Range", Source: &plan.Input{Items: 9, ItemBytes: 8}},
			{ID: 3, Op: "right", Kind: plan.Exchange, Inputs: []int{2}, Exchange: &plan.Shuffle{}},
			{ID: 4, Op: "AntiJoin", Kind: plan.Join, Inputs: []int{1, 3}, Lookup: []int{1}, Filtered: []int{1}},
			{ID: 5, Op: "Write", Kind: plan.Sink, Inputs: []int{4}, Sink: &plan.Location{Path: filepath.Join(t.TempDir(), "out")}},
		}}
		id := fmt.Sprint("job-", i)
		c.submit(&api.SubmitRequest{Id: id, Graph: api.GraphOf(graph)})
		leader.replica.Read(func(s *state.Machine) {
			if j := s.Job(id); (j.Stages[1].Filter != nil) != want || !j.MadeOf(graph) {
				t.Errorf("all masters know filters: %v; the stages are %+v", want, j.Plan())
			}
		})
	}
}
