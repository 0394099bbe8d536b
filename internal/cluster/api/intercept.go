package api

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// The interceptors of ServerOptions and DialOptions run before all others.

func serveUnary(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if err := accept(ctx, call.FullMethod); err != nil {
		return nil, Status(err)
	}
	reply, err := handle(ctx, request)
	return reply, Status(err)
}

func serveStream(server any, stream grpc.ServerStream, call *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if err := accept(stream.Context(), call.FullMethod); err != nil {
		return Status(err)
	}
	return Status(handle(server, serverStream{stream}))
}

// accept checks the protocol of an incoming call, and adds this one to its reply.
func accept(ctx context.Context, method string) error {
	if err := checkCaller(ctx, method); err != nil {
		return err
	}
	//nolint:errcheck // it fails only if the call has ended, which the handler notices
	grpc.SetHeader(ctx, replyHeader())
	return nil
}

// serverStream is a stream whose errors come from FromStatus.
type serverStream struct{ grpc.ServerStream }

func (s serverStream) SendMsg(m any) error { return FromStatus(s.ServerStream.SendMsg(m)) }
func (s serverStream) RecvMsg(m any) error { return FromStatus(s.ServerStream.RecvMsg(m)) }

func callUnary(
	ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, call grpc.UnaryInvoker,
	options ...grpc.CallOption,
) error {
	var header metadata.MD
	options = append([]grpc.CallOption{grpc.Header(&header)}, options...)
	if err := call(announce(ctx), method, request, reply, conn, options...); err != nil {
		return FromStatus(err)
	}
	return checkServer(header, method)
}

func callStream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
	options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	stream, err := open(announce(ctx), desc, conn, method, options...)
	if err != nil {
		return nil, FromStatus(err)
	}
	return &clientStream{ClientStream: stream, method: method}, nil
}

// clientStream is a stream whose errors come from FromStatus. It checks the server's protocol with the first reply.
type clientStream struct {
	grpc.ClientStream
	method  string
	checked bool
}

func (s *clientStream) SendMsg(m any) error { return FromStatus(s.ClientStream.SendMsg(m)) }
func (s *clientStream) CloseSend() error    { return FromStatus(s.ClientStream.CloseSend()) }

func (s *clientStream) RecvMsg(m any) error {
	if err := s.ClientStream.RecvMsg(m); err != nil || s.checked {
		return FromStatus(err)
	}
	header, err := s.Header()
	if err == nil {
		err = checkServer(header, s.method)
	}
	s.checked = err == nil
	return FromStatus(err)
}
