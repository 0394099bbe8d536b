package master

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"sync"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
)

type pluginStream = grpc.ClientStreamingServer[api.PluginChunk, api.PutPluginReply]

// maxRelayed is the largest plugin that is passed on to the other masters while it is still arriving. Its chunks stay
// in memory until all masters have them. A larger plugin is stored first.
const maxRelayed = 64 << 20

// replicatePlugin stores the plugin that a stream carries on a quorum. first is the stream's first chunk.
func (m *Master) replicatePlugin(first *api.PluginChunk, stream pluginStream) error {
	if first.GetLeft() != "" {
		return m.replicateLocal(stream.Context(), first)
	}
	sha256 := first.GetSha256()
	if _, have := m.plugins.Path(sha256); have || first.GetSize() > maxRelayed {
		if err := m.putPlugin(stream.Context(), sha256, first.GetSize(), api.ReadChunks(first.GetData(), stream.Recv)); err != nil {
			return err
		}
		return m.quorum(stream.Context(), sha256, m.givePlugin)
	}
	r := &relay{}
	r.mu.chunks, r.mu.more = []*api.PluginChunk{first}, make(chan struct{})
	g, ctx := errgroup.WithContext(stream.Context())
	g.Go(func() error {
		err := m.putPlugin(ctx, sha256, first.GetSize(), api.ReadChunks(first.GetData(), func() (*api.PluginChunk, error) {
			chunk, err := stream.Recv()
			r.add(chunk, err)
			return chunk, err
		}))
		r.add(nil, cmp.Or(err, io.EOF)) // Put may not have read up to the end
		return err
	})
	g.Go(func() error { return m.quorum(ctx, sha256, r.send) })
	return g.Wait()
}

// replicateLocal replicates a plugin that a local client has passed as a file to a quorum. All masters check it at the same time.
func (m *Master) replicateLocal(ctx context.Context, plugin *api.PluginChunk) error {
	if err := m.admitLeft(plugin); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	var own error
	g.Go(func() error {
		own = m.plugins.Take(ctx, plugin.GetLeft(), plugin.GetSha256(), plugin.GetSize())
		return own
	})
	g.Go(func() error {
		return m.quorum(ctx, plugin.GetSha256(), func(ctx context.Context, to api.ClusterClient, sha256 string) error {
			f, err := m.plugins.Left(plugin.GetLeft())
			if errors.Is(err, fs.ErrNotExist) { // it has its name already
				return m.givePlugin(ctx, to, sha256)
			}
			if err != nil {
				return err
			}
			defer f.Close()
			return give(ctx, to, sha256, f)
		})
	})
	if err := g.Wait(); !errors.Is(own, plugins.ErrDamaged) {
		return err
	}
	return own // Take has removed the file, so the other masters may have failed first, for that reason
}

// relay holds the chunks of a plugin that is arriving.
type relay struct {
	mu struct {
		sync.Mutex
		chunks []*api.PluginChunk
		end    error         // why no more chunks come: io.EOF after the last one
		more   chan struct{} // closed by the next add
	}
}

// add adds a chunk or the final error. After an error it does nothing.
func (r *relay) add(chunk *api.PluginChunk, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.end != nil {
		return
	}
	if r.mu.end = err; err == nil {
		r.mu.chunks = append(r.mu.chunks, chunk)
	}
	close(r.mu.more)
	r.mu.more = make(chan struct{})
}

// at waits for chunk i.
func (r *relay) at(ctx context.Context, i int) (*api.PluginChunk, error) {
	for {
		r.mu.Lock()
		chunks, end, more := r.mu.chunks, r.mu.end, r.mu.more
		r.mu.Unlock()
		switch {
		case i < len(chunks):
			return chunks[i], nil
		case end != nil:
			return nil, end
		}
		select {
		case <-more:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// send sends the plugin to another master as it arrives.
func (r *relay) send(ctx context.Context, peer api.ClusterClient, _ string) error {
	return api.Upload(ctx, peer.StorePlugin, func(send func(*api.PluginChunk) error) error {
		for i := 0; ; i++ {
			chunk, err := r.at(ctx, i)
			if err == nil {
				err = send(chunk)
			}
			if err != nil {
				return err
			}
		}
	})
}
