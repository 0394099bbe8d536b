package api

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"

	"fletch/internal/base/auth/trust"
)

// Limits for messages.
const (
	// MaxMessageBytes is the maximum size of a message. The largest ones carry a graph: submissions and orders.
	MaxMessageBytes = 64 << 20
	// MaxCommandBytes is the maximum size of a command in the masters' log.
	MaxCommandBytes = 48 << 20
	// MaxProducers is the maximum number of outputs that one stage reads, over all of its exchanges.
	MaxProducers = 2_000_000
	// ChunkBytes is the size of the portions in which larger data, such as a plugin, is sent.
	ChunkBytes = 1 << 20
)

const (
	maxHeaderBytes = 64 << 10 // of a request
	maxStreams     = 1024     // at the same time on one connection
	// windowBytes may be in transit on a stream or a connection. Without a fixed window, gRPC measures the link with a
	// ping after nearly every small message, which triples the packets that a task causes.
	windowBytes = 4 << 20

	connectTime = 5 * time.Second
	idleTime    = 5 * time.Minute // a connection without a call is closed after this time
	pingAfter   = 15 * time.Second
	pingTime    = 10 * time.Second
)

// ServerOptions returns the options for every gRPC server: limits, timeouts, the check of Protocol, and errors that go
// through Status.
func ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.MaxRecvMsgSize(MaxMessageBytes),
		grpc.MaxSendMsgSize(MaxMessageBytes),
		grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.StaticStreamWindowSize(windowBytes),
		grpc.StaticConnWindowSize(windowBytes),
		grpc.ConnectionTimeout(connectTime),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: idleTime, Time: pingAfter, Timeout: pingTime}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: pingAfter / 2, PermitWithoutStream: true}),
		grpc.UnaryInterceptor(serveUnary),
		grpc.StreamInterceptor(serveStream),
	}
}

// DialOptions returns the options for every gRPC client: limits, timeouts, the check of Protocol, and errors that come
// from FromStatus. creds authenticate this process; nil if the cluster has no secret.
func DialOptions(creds *trust.Credentials) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(credentials{creds}),
		grpc.WithPerRPCCredentials(bearer(creds.Token())),
		grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessageBytes), grpc.MaxCallSendMsgSize(MaxMessageBytes)),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec{})),
		grpc.WithStaticStreamWindowSize(windowBytes),
		grpc.WithStaticConnWindowSize(windowBytes),
		grpc.WithIdleTimeout(idleTime),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: pingAfter, Timeout: pingTime}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second},
			MinConnectTimeout: connectTime,
		}),
		grpc.WithUnaryInterceptor(callUnary),
		grpc.WithStreamInterceptor(callStream),
	}
}
