package executor

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"fletch/internal/cluster/api"
)

// stoppedAgent is an agent that is stopped for an hour as soon as an executor has connected, like with SIGSTOP or a
// paused machine.
type stoppedAgent struct {
	api.UnimplementedExecutorsServer
	net.Conn
	runs chan struct{} // holds one value while it runs
}

func (a *stoppedAgent) Read(b []byte) (int, error) {
	n, err := a.Conn.Read(b)
	<-a.runs
	a.runs <- struct{}{}
	return n, err
}

func (a *stoppedAgent) Connect(stream api.Executors_ConnectServer) error {
	<-a.runs
	time.Sleep(time.Hour)
	a.runs <- struct{}{}
	return stream.Send(&api.AgentMessage{})
}

// TestAgentStopped checks that an executor waits for its agent.
func TestAgentStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		agent := &stoppedAgent{Conn: ours, runs: make(chan struct{}, 1)}
		agent.runs <- struct{}{}
		server := grpc.NewServer(append(api.ServerOptions(), grpc.KeepaliveParams(keepalive.ServerParameters{}))...)
		api.RegisterExecutorsServer(server, agent)
		served := make(chan error, 1)
		go func() { served <- server.Serve(newOneConn(agent)) }()
		conn, err := dial(theirs)
		if err != nil {
			t.Fatal(err)
		}
		stream, err := api.NewExecutorsClient(conn).Connect(t.Context())
		if err == nil {
			_, err = stream.Recv()
		}
		if err != nil {
			t.Errorf("the executor has given up: %v", err)
		}
		conn.Close()
		server.Stop()
		<-served
	})
}

// TestAgentAnswersLate checks that an executor waits for the handshake of an agent that gets no core.
func TestAgentAnswersLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		server := grpc.NewServer()
		api.RegisterExecutorsServer(server, api.UnimplementedExecutorsServer{})
		served := make(chan error, 1)
		time.AfterFunc(time.Minute, func() { served <- server.Serve(newOneConn(ours)) })
		conn, err := dial(theirs)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := api.NewExecutorsClient(conn).Connect(t.Context()); err != nil {
			t.Errorf("the executor has given up: %v", err)
		}
		conn.Close()
		server.Stop()
		<-served
	})
}
