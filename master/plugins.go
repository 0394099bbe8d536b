package master

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
)

// Plugins are stored outside the log, each under its SHA-256. An upload is acknowledged once a quorum of masters has
// the plugin on disk, so it survives whatever the log survives. The other masters, and workers, fetch it when they need
// it.

const (
	// pluginTimeout is how long sending a plugin from master to master may take.
	pluginTimeout = 2 * time.Minute
	// havePluginTimeout is how long a master may take to say whether it has a plugin.
	havePluginTimeout = 3 * time.Second
	// majorityTimeout is how long unreachable masters are tried again if they are needed for a majority. majorityPause is
	// the pause between tries.
	majorityTimeout = 5 * time.Second
	majorityPause   = 100 * time.Millisecond
)

// HavePlugin tells, on the leader, whether a quorum has the plugin; on another master, whether that master has it.
func (s *clusterServer) HavePlugin(ctx context.Context, r *api.HavePluginRequest) (*api.HavePluginReply, error) {
	path, have := s.file(r.GetSha256())
	if l := s.leading.Load(); l != nil && have && !r.GetLocal() {
		if user := nameOf(ctx, ""); user != "" && r.GetSha256() != ownProgram() { // or its sender could evict it before this user's job arrives
			unpin, _ := l.charge(ctx, user, 0, r.GetSha256()) //nolint:errcheck // the job gets the refusal
			defer unpin()
		}
		have = s.tryQuorum(ctx, r.GetSha256(), s.hasPlugin) == nil // an upload is faster than waiting for a master that is down
	}
	reply := &api.HavePluginReply{Have: have}
	switch {
	case !sameMachine(ctx):
	case !have: // also if the path is that of a plugin which other masters lack: a caller may never write there
		if s.uploadRoom() > 0 {
			reply.File, _ = s.plugins.Place() //nolint:errcheck // without it the plugin is sent
		}
	case path != plugins.ThisFile:
		reply.File = path
	}
	return reply, nil
}

// sameMachine reports whether a call comes from this machine. If a proxy makes it seem so, the caller finds no file at the path that it is
// told.
func sameMachine(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if _, forwarded := api.OriginOf(ctx); !ok || forwarded {
		return false
	}
	from := hostOf(p.Addr) // a connection to any loopback address comes from 127.0.0.1
	return from.IsLoopback() || from != nil && from.Equal(hostOf(p.LocalAddr))
}

// hasPlugin asks another master whether it has a plugin. The answer is not remembered, because that master may remove the plugin later. The
// question counts as a use there.
func (m *Master) hasPlugin(ctx context.Context, peer api.ClusterClient, sha256 string) error {
	ctx, cancel := context.WithTimeout(ctx, havePluginTimeout) // a master that hangs must not use up the time for the others
	defer cancel()
	reply, err := peer.HavePlugin(ctx, &api.HavePluginRequest{Sha256: sha256, Local: true})
	if err == nil && !reply.GetHave() {
		err = errors.New("it does not have the plugin")
	}
	return err
}

// PutPlugin stores a plugin on a quorum.
func (s *clusterServer) PutPlugin(stream grpc.ClientStreamingServer[api.PluginChunk, api.PutPluginReply]) error {
	l, err := s.leader()
	if err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	if err := l.admitUpload(stream.Context(), first, func() error { return s.replicatePlugin(first, stream) }); err != nil {
		if _, stored := s.plugins.Path(first.GetSha256()); stored {
			s.retention.release(first.GetSha256(), 0) // no job will follow
		}
		if _, deposed := s.confirmedLeader(stream.Context()); deposed != nil {
			return deposed // the client asks the next leader
		}
		return err
	}
	return stream.SendAndClose(&api.PutPluginReply{})
}

// StorePlugin stores a plugin on this master.
func (s *clusterServer) StorePlugin(stream grpc.ClientStreamingServer[api.PluginChunk, api.PutPluginReply]) error {
	if err := s.receivePlugin(stream); err != nil {
		return err
	}
	return stream.SendAndClose(&api.PutPluginReply{})
}

// receivePlugin stores the plugin that a stream carries or names.
func (m *Master) receivePlugin(stream pluginStream) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	if first.GetLeft() != "" {
		if err := m.admitLeft(first); err != nil {
			return err
		}
		return m.plugins.Take(stream.Context(), first.GetLeft(), first.GetSha256(), first.GetSize())
	}
	return m.putPlugin(stream.Context(), first.GetSha256(), first.GetSize(), api.ReadChunks(first.GetData(), stream.Recv))
}

// admitLeft returns an error if a plugin that was left in the store takes more room than there is. Its sender removes it then.
func (m *Master) admitLeft(plugin *api.PluginChunk) error {
	if !m.promise(0) {
		return m.refuseUpload(plugin.GetSize())
	}
	return nil
}

// putPlugin stores a plugin on this master, if there is room. If the data directory is gone, it ends the master.
// Otherwise the master would refuse all new jobs as long as it leads, and its log is gone as well.
func (m *Master) putPlugin(ctx context.Context, sha256 string, size int64, r io.Reader) error {
	upload := &admitted{Reader: r, master: m, size: size}
	err := m.plugins.Put(ctx, sha256, size, upload)
	upload.settle(size)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return m.refuseUpload(size)
	}
	if errors.Is(err, fs.ErrNotExist) {
		select {
		case m.dirRemoved <- fmt.Errorf("the data directory %s was removed: %w", m.config.Dir, err):
		default:
		}
	}
	return err
}

// quorum calls f for the other masters until a majority, including this one, has succeeded. f continues for the
// remaining masters in the background. Masters that can't be reached may be starting, so they are tried again for some
// time.
func (m *Master) quorum(ctx context.Context, sha256 string, f func(ctx context.Context, peer api.ClusterClient, sha256 string) error) error {
	for began := time.Now(); ; {
		err := m.tryQuorum(ctx, sha256, f)
		if !errors.Is(err, api.ErrUnreachable) || time.Since(began) > majorityTimeout {
			return err
		}
		if err := backoff.Sleep(ctx, majorityPause); err != nil {
			return err
		}
	}
}

func (m *Master) tryQuorum(ctx context.Context, sha256 string, f func(ctx context.Context, peer api.ClusterClient, sha256 string) error) error {
	others := m.others()
	missing := (len(others) + 1) / 2 // a majority of all masters, without this one
	results := make(chan error, len(others))
	for _, address := range others {
		err := m.peers.background(func() {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pluginTimeout)
			defer cancel()
			peer, err := m.peers.cluster(address)
			if err == nil {
				err = f(ctx, peer, sha256)
			}
			if err != nil {
				err = fmt.Errorf("master %s: %w", address, err)
			}
			results <- err
		})
		if err != nil {
			return err
		}
	}
	var errs []error
	for range others {
		if missing == 0 {
			break
		}
		select {
		case err := <-results:
			if err == nil {
				missing--
			} else {
				errs = append(errs, err)
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if missing > 0 {
		return fault.WithClass(fault.Retryable, fmt.Errorf("the plugin is not on a majority of the masters: %w", errors.Join(errs...)))
	}
	return nil
}

// givePlugin makes sure that another master has one of this master's plugins.
func (m *Master) givePlugin(ctx context.Context, to api.ClusterClient, sha256 string) error {
	f, err := m.open(sha256)
	if err != nil {
		return err
	}
	defer f.Close()
	return give(ctx, to, sha256, f)
}

// give makes sure that another master has the plugin in a file. A master on this machine gets a link to the file, or a copy of this
// program, whose file may change.
func give(ctx context.Context, to api.ClusterClient, sha256 string, f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	reply, err := to.HavePlugin(ctx, &api.HavePluginRequest{Sha256: sha256, Local: true})
	if err == nil && reply.GetHave() {
		return nil
	}
	if path := reply.GetFile(); path != "" && api.LeavePlugin(f, path, f.Name() != plugins.ThisFile) == nil {
		chunk := &api.PluginChunk{Sha256: sha256, Size: info.Size(), Left: path}
		err := api.Upload(ctx, to.StorePlugin, func(send func(*api.PluginChunk) error) error { return send(chunk) })
		if err == nil {
			return nil
		}
		_ = os.Remove(path) //nolint:errcheck // the other master has probably done so
	}
	return api.Upload(ctx, to.StorePlugin, func(send func(*api.PluginChunk) error) error {
		return api.SendPlugin(sha256, info.Size(), io.NewSectionReader(f, 0, info.Size()), send)
	})
}

// open opens one of this master's plugins.
func (m *Master) open(sha256 string) (*os.File, error) {
	path, ok := m.file(sha256)
	if !ok {
		return nil, &api.NotFound{What: "plugin " + sha256}
	}
	return os.Open(path)
}

// GetPlugin sends a plugin. If this master lacks it, it fetches the plugin from another master first.
func (s *clusterServer) GetPlugin(r *api.GetPluginRequest, stream grpc.ServerStreamingServer[api.PluginChunk]) error {
	if _, ok := s.file(r.GetSha256()); !ok && !r.GetLocal() {
		if err := s.fetchPlugin(stream.Context(), r.GetSha256()); err != nil {
			return err
		}
	}
	f, err := s.open(r.GetSha256())
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return api.SendPlugin(r.GetSha256(), info.Size(), f, stream.Send)
}

// fetchPlugin gets a plugin from any master that has it.
func (m *Master) fetchPlugin(ctx context.Context, sha256 string) error {
	ctx, cancel := context.WithTimeout(ctx, pluginTimeout)
	defer cancel()
	errs := []error{&api.NotFound{What: "plugin " + sha256}}
	for _, address := range m.others() {
		err := func() error {
			peer, err := m.peers.cluster(address)
			if err != nil {
				return err
			}
			if err := m.hasPlugin(ctx, peer, sha256); err != nil {
				return err
			}
			stream, err := peer.GetPlugin(ctx, &api.GetPluginRequest{Sha256: sha256, Local: true})
			if err != nil {
				return err
			}
			first, err := stream.Recv()
			if err != nil {
				return err
			}
			return m.putPlugin(ctx, sha256, first.GetSize(), api.ReadChunks(first.GetData(), stream.Recv))
		}()
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("master %s: %w", address, err))
	}
	return errors.Join(errs...)
}
