// Package fakebuild has gRPC peers that pretend to be builds of other protocols. They check nothing themselves, so each
// refusal that a test sees comes from the code under test. This package is not an API.
package fakebuild

import (
	"context"
	"errors"
	"net"
	"strconv"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// Build is the protocol of a build. Zero stands for a build that states none.
type Build int

// Others returns the builds that this one must refuse.
func Others() []Build { return []Build{0, api.Protocol - 1, api.Protocol + 1} }

// Advice chooses what the refusal of this build must say.
func (b Build) Advice(ifEarlier, ifLater string) string {
	if b < api.Protocol {
		return ifEarlier
	}
	return ifLater
}

func (b Build) header() metadata.MD {
	if b == 0 {
		return nil
	}
	return metadata.Pairs("fletch-protocol", strconv.Itoa(int(b)))
}

// Dial returns a connection without encryption, and the context for its calls. Both end with the test.
func (b Build) Dial(t *testing.T, address string, options ...grpc.DialOption) (context.Context, *grpc.ClientConn) {
	t.Helper()
	options = append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))
	conn, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
	})
	return metadata.NewOutgoingContext(t.Context(), b.header()), conn
}

// Serve answers calls until the test ends. A master answers Ping, Status and ListJobs as the leader, and an agent sends
// an empty order. Any other call fails the test.
func (b Build) Serve(t *testing.T, l net.Listener) {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		if err := stream.SetHeader(b.header()); err != nil {
			return err
		}
		switch method, _ := grpc.MethodFromServerStream(stream); method {
		case api.Cluster_Ping_FullMethodName:
			return stream.SendMsg(&api.PingReply{})
		case api.Cluster_Status_FullMethodName:
			return stream.SendMsg(&api.StatusReply{Leader: l.Addr().String(), Leads: true})
		case api.Cluster_ListJobs_FullMethodName:
			return stream.SendMsg(&api.ListJobsReply{})
		case api.Executors_Connect_FullMethodName:
			return stream.SendMsg(&api.AgentMessage{})
		default:
			t.Errorf("a build of protocol %d has got the call %s", b, method)
			return nil
		}
	}))
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	t.Cleanup(func() {
		server.Stop()
		if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			t.Error(err)
		}
	})
}

// Master serves on a new address, and returns it.
func (b Build) Master(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", loopback.Address())
	if err != nil {
		t.Fatal(err)
	}
	b.Serve(t, l)
	return l.Addr().String()
}
