package master

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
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
