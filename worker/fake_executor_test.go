package worker

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/sys/machine"
	"fletch/internal/cluster/api"
	"fletch/shuffle"
)

// fakeExecutor is an executor that needs no plugin. The arguments of its job are scripts: the first one for loading,
// the others for the attempts, by the index of their task.
type fakeExecutor struct {
	agent   *net.UnixConn
	client  api.ExecutorsClient
	files   *net.UnixConn
	mu      sync.Mutex // guards send and stops
	stream  grpc.BidiStreamingClient[api.ExecutorMessage, api.AgentMessage]
	stops   map[string]chan struct{}
	load    *api.Load
	deaf    atomic.Bool // it does not end when it is told to
	asked   atomic.Bool // it has sent RateRequests
	refused atomic.Bool // it got RateGrants before that
	// inherited stay open because a test looks at them: the garbage collector closes files that nothing refers to.
	inherited [2]*os.File
}

func runFakeExecutor() error {
	x := &fakeExecutor{stops: map[string]chan struct{}{}, inherited: [2]*os.File{os.NewFile(3, "messages"), os.NewFile(4, "files")}}
	messages, err := net.FileConn(x.inherited[0])
	if err != nil {
		return err
	}
	files, err := net.FileConn(x.inherited[1])
	if err != nil {
		return err
	}
	x.files = files.(*net.UnixConn)
	conn, err := grpc.NewClient("passthrough:agent", append(api.DialOptions(nil),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) { return messages, nil }))...)
	if err != nil {
		return err
	}
	x.agent, x.client = messages.(*net.UnixConn), api.NewExecutorsClient(conn)
	if x.stream, err = x.client.Connect(context.Background()); err != nil {
		return err
	}
	x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Hello{Hello: &api.ExecutorHello{Pid: int64(os.Getpid())}}})
	for {
		m, err := x.stream.Recv()
		if err != nil {
			if x.deaf.Load() {
				select {}
			}
			return nil
		}
		x.handle(m)
	}
}

func (x *fakeExecutor) send(m *api.ExecutorMessage) {
	x.mu.Lock()
	defer x.mu.Unlock()
	_ = x.stream.Send(m)
}

func (x *fakeExecutor) handle(m *api.AgentMessage) {
	switch m := m.Message.(type) {
	case *api.AgentMessage_Load:
		x.load = m.Load
		go func() {
			err := x.perform("", x.load.Args[0], nil)
			x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Loaded{Loaded: &api.Loaded{Error: api.ErrorOf(err)}}})
		}()
	case *api.AgentMessage_Start:
		stop := make(chan struct{})
		x.mu.Lock()
		x.stops[m.Start.Attempt] = stop
		x.mu.Unlock()
		go x.attempt(m.Start, stop)
	case *api.AgentMessage_Stop:
		x.mu.Lock()
		if stop := x.stops[m.Stop.Attempt]; stop != nil {
			close(stop)
			delete(x.stops, m.Stop.Attempt)
		}
		x.mu.Unlock()
	case *api.AgentMessage_Rates:
		if !x.asked.Load() {
			x.refused.Store(true)
		}
		fmt.Printf("granted %v, %d pauses, resend %t\n", m.Rates.Ids, len(m.Rates.Pauses), m.Rates.Resend)
	case *api.AgentMessage_Limits:
		fmt.Println("limit", m.Limits.MemoryBytes)
	case *api.AgentMessage_Epochs:
		fmt.Println("epochs", m.Epochs.Latest, m.Epochs.Standing)
	case *api.AgentMessage_Producers:
		fmt.Println("producers", m.Producers.Version, m.Producers.Workers, m.Producers.Attempts)
	}
}

func (x *fakeExecutor) attempt(m *api.StartAttempt, stop chan struct{}) {
	e := &api.AttemptEnded{Attempt: m.Attempt}
	script := x.load.Args[1+m.Task.Index]
	if text, recorded := strings.CutPrefix(script, "recorded "); recorded { // it ends as an earlier executor has said in this message
		said := &api.ExecutorMessage{}
		wire, err := base64.StdEncoding.DecodeString(text)
		if err == nil {
			err = proto.Unmarshal(wire, said)
		}
		if err == nil {
			x.send(said)
			return
		}
	}
	if err := x.perform(m.Attempt, script, stop); err != nil {
		e.Error = api.ErrorOf(err)
	} else {
		e.Result = &api.Result{Metrics: &api.Metrics{RowsOut: 7}}
		if strings.HasPrefix(script, "memory") || strings.HasPrefix(script, "file") {
			e.Result.Shuffles = []*api.ShuffleOutput{{Exchange: 1, Bytes: []int64{1}}}
		}
	}
	x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Ended{Ended: e}})
}

// perform carries out a script.
func (x *fakeExecutor) perform(attempt, script string, stop <-chan struct{}) error {
	word, rest, _ := strings.Cut(script, " ")
	n, _ := strconv.Atoi(rest)
	switch word {
	case "ok":
		if x.refused.Load() {
			return errors.New("it got a message that it does not know")
		}
	case "ask": // for a call with this ID, in the name of another job
		x.asked.Store(true)
		x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Rates{Rates: &api.RateRequests{
			Job: "other", WithdrawAll: true, Requests: []*api.RateRequest{{Id: uint64(n)}}}}})
	case "fail":
		return fault.WithClass(fault.User, fmt.Errorf("%s", rest))
	case "exit":
		os.Exit(n)
	case "deep":
		debug.SetMaxStack(1 << 20)
		return fmt.Errorf("%d", recurse(1))
	case "panic":
		go panic(rest)
		select {}
	case "kill":
		_ = unix.Kill(os.Getpid(), unix.Signal(n))
		select {}
	case "wait":
		<-stop
		return fault.WithClass(fault.Cancelled, fmt.Errorf("was told to stop"))
	case "hang":
		select {}
	case "work": // finishes records until it is stopped
		for rows := int64(1); ; rows++ {
			x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: &api.ProgressReport{
				Attempts: []*api.AttemptProgress{{Attempt: attempt, Rows: rows}}}}})
			select {
			case <-stop:
				return fault.WithClass(fault.Cancelled, fmt.Errorf("was told to stop"))
			case <-time.After(20 * time.Millisecond):
			}
		}
	case "call": // reports calls, once twice, and has some in flight until it is stopped
		for _, done := range []int64{2, 5, 5} {
			calls := &api.CallCounts{Done: done, Reused: 1, Failed: 2, Started: 14, Retried: 3, InFlight: 9 - done, LimitWaitNanos: done * 1e9}
			x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: &api.ProgressReport{
				Attempts: []*api.AttemptProgress{{Attempt: attempt, Calls: calls}}}}})
		}
		<-stop
		return fault.WithClass(fault.Cancelled, fmt.Errorf("was told to stop"))
	case "mute": // never prints its stacks, and goes on with the rest of the script
		signal.Ignore(unix.SIGQUIT)
		return x.perform(attempt, rest, stop)
	case "deaf":
		x.deaf.Store(true)
	case "leave": // continues without the agent
		x.deaf.Store(true)
		return errors.Join(x.agent.CloseWrite(), x.agent.CloseRead()) // closing it would not be enough, as other processes have the socket too
	case "hoard": // takes this many MiB outside the heap, because the race detector changes the size of the heap
		if _, err := unix.Mmap(-1, 0, n<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|unix.MAP_POPULATE); err != nil {
			return err
		}
		fmt.Println("hoarded", n)
		<-stop
	case "spin": // uses this many milliseconds of CPU time
		for machine.CPUTime() < time.Duration(n)*time.Millisecond {
			runtime.Gosched()
		}
	case "preloading":
		fmt.Println("preload", x.load.Preload)
	case "slow-plugin":
		if x.load.Preload {
			fmt.Println("opening the plugin")
			select {}
		}
	case "count": // reports a counter with this name, and fails when it is stopped
		counted := []*api.AttemptCounters{{Attempt: attempt, Counters: map[string]int64{rest: 3}}}
		x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: &api.ProgressReport{Counted: counted}}})
		<-stop
		return errors.New("was told to stop")
	case "print":
		fmt.Println(rest)
	case "log":
		x.send(&api.ExecutorMessage{Message: &api.ExecutorMessage_Log{Log: &api.LogRecord{
			Attempt: attempt, TimeUnixNanos: 42, Level: "INFO", Text: rest, Message: rest, Attrs: rest}}})
	case "memory": // writes a text to reserved memory
		reply, err := x.client.Reserve(context.Background(), &api.ReserveRequest{Attempt: attempt, Bytes: int64(len(rest))})
		if err != nil {
			return err
		}
		if !reply.Granted {
			return fault.WithClass(fault.User, fmt.Errorf("refused"))
		}
		f, err := x.receive(attempt)
		if err != nil {
			return err
		}
		_, err = f.WriteString(rest)
		return err // the file stays open, as in a real executor
	case "file":
		return os.WriteFile(filepath.Join(x.load.Dir, shuffle.FileName(attempt)), []byte(rest), 0o600)
	case "read":
		_, err := os.ReadFile(rest)
		return fault.WithClass(fault.User, err)
	case "relative":
		return os.WriteFile(rest, []byte("x"), 0o600)
	case "store", "unlinked": // keeps this many MiB in its TMPDIR
		f, err := os.CreateTemp("", "")
		if err != nil {
			return err
		}
		if _, err = unix.Dup(int(f.Fd())); err == nil && word == "unlinked" {
			err = os.Remove(f.Name())
		}
		if err == nil {
			_, err = f.Write(make([]byte, n<<20))
		}
		return err
	case "litter":
		return os.WriteFile(filepath.Join(x.load.Dir, attempt+".tmp"), []byte("x"), 0o600)
	case "open": // logs the contents of an output
		reply, err := x.client.OpenOutput(context.Background(), &api.OpenOutputRequest{Attempt: rest})
		if err != nil {
			return err
		}
		if !reply.Found {
			return fault.WithClass(fault.User, fmt.Errorf("not found"))
		}
		f, err := x.receive(rest)
		if err != nil {
			return err
		}
		b, err := io.ReadAll(f)
		fmt.Printf("opened %q\n", b)
		return err
	case "environment":
		dir, err := os.Getwd()
		fmt.Println("environment", os.Environ(), dir)
		return err
	case "program":
		path, err := os.Readlink("/proc/self/exe")
		fmt.Println("program", filepath.Base(path))
		return err
	case "child":
		cmd := exec.Command("sleep", "1000")
		if err := cmd.Start(); err != nil {
			return err
		}
		fmt.Println("child", cmd.Process.Pid, "of", os.Getpid())
		<-stop
	default:
		return fmt.Errorf("no such script: %q", script)
	}
	return nil
}

func recurse(i int) int {
	if i == 0 {
		return 0
	}
	return recurse(i+1) + 1
}

func (x *fakeExecutor) receive(attempt string) (*os.File, error) {
	name, rights := make([]byte, 256), make([]byte, 64)
	n, m, _, _, err := x.files.ReadMsgUnix(name, rights)
	if err != nil {
		return nil, err
	}
	if string(name[:n]) != attempt {
		return nil, fmt.Errorf("descriptor of %q, want %q", name[:n], attempt)
	}
	messages, err := unix.ParseSocketControlMessage(rights[:m])
	if err != nil {
		return nil, err
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fds[0]), attempt), nil
}
