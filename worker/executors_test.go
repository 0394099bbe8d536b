package worker

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// slowHost takes a long time for a reservation.
type slowHost struct {
	executorHost
	asked chan struct{} // unbuffered
	reply chan struct{} // closed by the test
}

func (h *slowHost) reserve(*child, string, int64) (*os.File, error) {
	h.asked <- struct{}{}
	<-h.reply
	return nil, nil
}

// TestStopAwaitsCalls ends the service of an executor while the agent handles one of its calls. Whatever the call
// reserves for an attempt must exist by the time the attempt is cleaned up.
func TestStopAwaitsCalls(t *testing.T) {
	socks, err := newSockets()
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := net.FileConn(socks.theirs[0])
	if err != nil {
		t.Fatal(err)
	}
	host := &slowHost{asked: make(chan struct{}), reply: make(chan struct{})}
	s := newExecutorServer(newChild(t.TempDir(), "", ""), socks, host)
	served := make(chan error, 1)
	go func() { served <- s.serve() }()
	conn, err := grpc.NewClient("passthrough:agent", append(api.DialOptions(nil),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return theirs, nil }))...)
	if err != nil {
		t.Fatal(err)
	}
	called := make(chan error, 1)
	go func() {
		_, err := api.NewExecutorsClient(conn).Reserve(context.Background(), &api.ReserveRequest{Attempt: "words_0", Bytes: 1})
		called <- err
	}()
	receive(t, host.asked, "the call")
	stopped := make(chan struct{})
	go func() { s.stop(); close(stopped) }()
	if err := receive(t, called, "the end of the call"); err == nil {
		t.Error("the call was answered")
	}
	select {
	case <-stopped:
		t.Error("the service has ended before the call")
	case <-time.After(50 * time.Millisecond):
	}
	close(host.reply)
	receive(t, stopped, "the end of the service")
	if err := receive(t, served, "the server's end"); err != nil {
		t.Error(err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
	if err := socks.close(); err != nil {
		t.Error(err)
	}
}

// TestExecutorStartsSlowly connects an executor just before its deadline, as on a machine whose cores are all busy.
func TestExecutorStartsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		s := newExecutorServer(newChild("", "", ""), &sockets{messages: ours}, nil)
		served := make(chan error, 1)
		go func() { served <- s.serve() }()
		<-time.After(defaultWaits.hello - time.Second)
		conn, err := grpc.NewClient("passthrough:agent", append(api.DialOptions(nil),
			grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return theirs, nil }))...)
		if err != nil {
			t.Fatal(err)
		}
		stream, err := api.NewExecutorsClient(conn).Connect(t.Context())
		if err == nil {
			err = stream.Send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Hello{Hello: &api.ExecutorHello{}}})
		}
		synctest.Wait()
		if !s.child.hasConnected() {
			t.Errorf("the agent has given up: %v", err)
		}
		s.stop()
		if err := errors.Join(<-served, conn.Close()); err != nil {
			t.Error(err)
		}
	})
}

// TestStopBeforeHandshake ends the service of an executor that has never connected, while another process still has its socket.
func TestStopBeforeHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		s := newExecutorServer(newChild("", "", ""), &sockets{messages: ours}, nil)
		served := make(chan error, 1)
		go func() { served <- s.serve() }()
		synctest.Wait()
		began := time.Now()
		s.stop()
		if err := <-served; err != nil || time.Since(began) > 0 {
			t.Errorf("the service has ended after %v: %v", time.Since(began), err)
		}
	})
}

// TestExecutorHangsUp kills an executor that closes its connection but does not exit. The error must not blame a signal
// from outside.
func TestExecutorHangsUp(t *testing.T) {
	b := newBench(t, func(c *Config) { c.waits.end = 100 * time.Millisecond })
	s := b.master.session()
	s.job("words", b.plugin, "ok", "leave", "ok")
	s.start("words", "words_0", 0)
	want(t, s.end("words_0"), fault.Retryable, "while it ran words_0", "it closed its connection to the agent without exiting")
	s.start("words", "words_1", 1)
	succeeded(t, s.end("words_1"))
}
