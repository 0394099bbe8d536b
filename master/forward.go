package master

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/types/known/emptypb"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
)

// A client behind a tunnel or a load balancer reaches only one master, so a follower forwards its calls to the leader. The follower has
// authorized the call by then, and the leader does so again.

// opaque holds a message of any type, as unknown fields.
type opaque = emptypb.Empty

// forwarding returns options for a server that forwards calls, until running ends.
func (m *Master) forwarding(running context.Context) []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if !api.MayForward(ctx) {
				return handle(ctx, request)
			}
			if m.leading.Load() != nil {
				reply, err := handle(ctx, request)
				return reply, withoutLeader(err)
			}
			reply := new(opaque)
			return reply, m.forwardCall(ctx, running, func(ctx context.Context, leader *grpc.ClientConn, options []grpc.CallOption) error {
				return leader.Invoke(ctx, call.FullMethod, request, reply, options...)
			})
		}),
		grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, call *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			if !api.MayForward(stream.Context()) || call.IsClientStream && call.IsServerStream { // a worker's stream
				return handle(server, stream)
			}
			if m.leading.Load() != nil {
				return withoutLeader(handle(server, stream))
			}
			return m.forwardCall(stream.Context(), running, func(ctx context.Context, leader *grpc.ClientConn, options []grpc.CallOption) error {
				to, err := leader.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, call.FullMethod, options...)
				if err != nil {
					return err
				}
				return forwardStream(stream, to)
			})
		}),
	}
}

// withoutLeader removes the leader's address from a NotLeader. The caller would waste its time there.
func withoutLeader(err error) error {
	if _, ok := errors.AsType[*api.NotLeader](err); ok {
		return &api.NotLeader{}
	}
	return err
}

// forwardCall calls send with a connection to the leader. If the leader is lost meanwhile, it returns NotLeader, and the client repeats its call.
func (m *Master) forwardCall(ctx, running context.Context, send func(context.Context, *grpc.ClientConn, []grpc.CallOption) error) error {
	leader, known := m.replica.Leader()
	if !known || leader.ID == m.config.ID {
		return &api.NotLeader{}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(running, cancel)()
	stopWatching := backoff.Every(ctx, successorInterval, func(context.Context) {
		if current, known := m.replica.Leader(); known && current.ID != leader.ID {
			cancel()
		}
	})
	defer stopWatching()
	conn, err := m.peers.connection(leader.Address, nameOf(ctx, ""))
	confidential := api.Caller(ctx).Role != trust.Anyone // what has arrived encrypted may hold a token or a job's secrets
	var link peer.Peer
	switch reply := m.ping(ctx, leader.Address, grpc.Peer(&link)); {
	case err != nil || reply.GetId() != leader.ID || reply.GetCluster() != m.config.Cluster:
		return &api.NotLeader{}
	case confidential && !api.Encrypted(link.AuthInfo): // the cluster is being closed; only the caller can consent to plaintext
		return &api.NotLeader{Leader: leader.Address}
	}
	var options []grpc.CallOption
	if confidential {
		options = append(options, api.Confidential())
	}
	err = send(api.Forward(ctx), conn, options)
	if err != nil && ctx.Err() != nil || errors.Is(err, api.ErrUnreachable) {
		return &api.NotLeader{}
	}
	return withoutLeader(err)
}

// successorInterval is how often a forwarded call checks who leads. A leader that hangs keeps its connections open.
const successorInterval = 100 * time.Millisecond

// forwardStream passes on all requests, and then all replies.
func forwardStream(client grpc.ServerStream, leader grpc.ClientStream) error {
	if err := copyMessages(leader.SendMsg, client.RecvMsg); err != nil {
		return err
	}
	if err := leader.CloseSend(); err != nil {
		return err
	}
	return copyMessages(client.SendMsg, leader.RecvMsg)
}

// copyMessages copies until either side has ended its stream.
func copyMessages(send, receive func(any) error) (err error) {
	for err == nil {
		message := new(opaque)
		if err = receive(message); err == nil {
			err = send(message)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// acceptingForwarded returns options for a server that treats a forwarded call as its origin's.
func (m *Master) acceptingForwarded() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			ctx, err := m.asOrigin(ctx, call.FullMethod)
			if err != nil {
				return nil, err
			}
			return handle(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, call *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			ctx, err := m.asOrigin(stream.Context(), call.FullMethod)
			if err != nil {
				return err
			}
			return handle(server, contextStream{stream, ctx})
		}),
	}
}

// asOrigin returns the context that a call would have if it had not been forwarded. Only a master may speak for others.
func (m *Master) asOrigin(ctx context.Context, method string) (_ context.Context, err error) {
	origin, forwarded := api.OriginOf(ctx)
	if !forwarded {
		return ctx, nil
	}
	token, hasToken := api.TokenOf(ctx)
	switch sender := api.Caller(ctx); {
	case sender.Role != trust.Master && sender.Role != trust.Anyone:
		err = fault.WithClass(fault.Permanent, fmt.Errorf("%v may not forward calls", sender))
	case sender.Role == trust.Anyone || origin.Caller.Role == trust.Anyone: // an open follower does not open this master
		origin.Caller = m.config.Credentials.PlaintextPeer()
	case hasToken: // the follower may not know yet that it was revoked
		origin.Caller, err = m.tokenIdentity(token)
	}
	if err != nil {
		return nil, err
	}
	return api.As(peer.NewContext(ctx, &peer.Peer{Addr: net.TCPAddrFromAddrPort(origin.Address)}), origin.Caller, method)
}
