package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"fletch/internal/cluster/api"
)

// executorHost is the part of the agent that serves an executor's calls.
type executorHost interface {
	// received handles a message from an executor's stream. The messages of one executor arrive in order.
	received(c *child, m *api.ExecutorMessage)
	// reserve returns a memory file for the output of an attempt, or nil if the output must go to a disk file.
	reserve(c *child, attempt string, bytes int64) (*os.File, error)
	// openOutput returns the file of an output, or nil.
	openOutput(c *child, attempt string) (*os.File, error)
}

// An executor that does not answer a ping for this long hangs, whatever its job's code does. The times are longer than
// those between machines, because an executor may have to wait for a core.
const (
	pingAfter = 20 * time.Second
	pingTime  = 40 * time.Second
)

// noHandshakeLimit turns off gRPC's limit for the handshake, which begins before the process has started. The child's actor enforces the deadline
// for the Hello, and says so. An executor whose connection was closed would exit silently, as if the agent had gone.
const noHandshakeLimit = 24 * time.Hour

// executorServer serves one executor.
type executorServer struct {
	api.UnimplementedExecutorsServer
	child     *child
	socks     *sockets
	host      executorHost
	server    *grpc.Server
	listener  *oneConn
	receivers sync.WaitGroup
	connected atomic.Bool
}

func newExecutorServer(c *child, socks *sockets, host executorHost) *executorServer {
	s := &executorServer{
		child: c, socks: socks, host: host, listener: newOneConn(socks.messages),
		server: grpc.NewServer(append(api.ServerOptions(), grpc.WaitForHandlers(true), grpc.ConnectionTimeout(noHandshakeLimit),
			grpc.KeepaliveParams(keepalive.ServerParameters{Time: pingAfter, Timeout: pingTime}))...),
	}
	api.RegisterExecutorsServer(s.server, s)
	return s
}

func (s *executorServer) serve() error {
	err := s.server.Serve(s.listener)
	if errors.Is(err, grpc.ErrServerStopped) {
		return nil
	}
	return err
}

// stop ends all calls and waits for their handlers. After that, everything that they have reserved for attempts can be
// released.
func (s *executorServer) stop() {
	s.socks.messages.Close() //nolint:errcheck // Stop would wait for a handshake; the server may have closed it already
	s.server.Stop()
	s.receivers.Wait()
}

// Connect serves the executor's single stream. It returns after the executor was told to end.
func (s *executorServer) Connect(stream grpc.BidiStreamingServer[api.ExecutorMessage, api.AgentMessage]) error {
	if s.connected.Swap(true) {
		return errors.New("an executor may have only one stream")
	}
	defer close(s.child.hungUp)
	m, err := stream.Recv()
	if err != nil {
		return err
	}
	if m.GetHello() == nil {
		return errors.New("the first message must be a Hello")
	}
	close(s.child.connected)
	ctx, cancel := context.WithCancel(stream.Context())
	s.receivers.Go(func() {
		defer cancel()
		for {
			m, err := stream.Recv()
			if err != nil {
				return // the child's actor notices the end
			}
			s.host.received(s.child, m)
		}
	})
	for {
		messages := s.child.out.Wait(ctx)
		if len(messages) == 0 {
			return nil
		}
		for _, m := range messages {
			if m.GetLoad() != nil { // then the job's code begins to run; the deadline for loading includes this wait
				select {
				case <-s.child.hidden:
				case <-ctx.Done():
					return nil
				}
			}
			if err := stream.Send(m); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
	}
}

// Reserve implements api.ExecutorsServer.
func (s *executorServer) Reserve(_ context.Context, q *api.ReserveRequest) (*api.ReserveReply, error) {
	f, err := s.host.reserve(s.child, q.GetAttempt(), q.GetBytes())
	if err != nil {
		return nil, err
	}
	if err := s.sendFile(q.GetAttempt(), f); err != nil {
		return nil, err
	}
	return &api.ReserveReply{Granted: f != nil}, nil
}

// OpenOutput implements api.ExecutorsServer.
func (s *executorServer) OpenOutput(_ context.Context, q *api.OpenOutputRequest) (*api.OpenOutputReply, error) {
	f, err := s.host.openOutput(s.child, q.GetAttempt())
	if err != nil {
		return nil, err
	}
	if err := s.sendFile(q.GetAttempt(), f); err != nil {
		return nil, err
	}
	return &api.OpenOutputReply{Found: f != nil}, nil
}

// sendFile sends f to the executor and closes it. It does nothing if f is nil.
func (s *executorServer) sendFile(attempt string, f *os.File) error {
	if f == nil {
		return nil
	}
	if err := errors.Join(s.socks.send(attempt, f), f.Close()); err != nil {
		return fmt.Errorf("send the file of %s: %w", attempt, err)
	}
	return nil
}
