package executor

import (
	"context"
	"errors"
	"math"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"fletch/internal/cluster/api"
)

// errGone means that the connection to the agent has ended. There is no second one.
var errGone = errors.New("the agent is gone")

// dial returns a client that uses an existing connection.
func dial(c net.Conn) (*grpc.ClientConn, error) {
	only := make(chan net.Conn, 1) // holds the connection until it is used
	only <- c
	options := append(api.DialOptions(nil),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			select {
			case c := <-only:
				return c, nil
			default:
				return nil, errGone
			}
		}),
		// Never ping, and wait for the handshake. The kernel tells each end when the other one dies. A warm spare may wait for
		// a long time, and an agent that is paused for a while is no reason to end. A Time of zero would mean gRPC's minimum of 10 s.
		grpc.WithIdleTimeout(0),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 24 * time.Hour}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: math.MaxInt64}),
	)
	return grpc.NewClient("passthrough:///agent", options...)
}
