package servers

import (
	"net"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startTimeout is how long a server may take until it listens. On a busy machine, Node.js needs over a minute to load Azurite.
const startTimeout = 5 * time.Minute

// start runs a server until the test ends, and returns once it accepts connections at the address.
func start(t testing.TB, server *exec.Cmd, address string) {
	t.Helper()
	var output strings.Builder
	server.Stdout, server.Stderr = &output, &output
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started, exited := make(chan error), make(chan struct{})
	go func() {
		defer close(exited)
		// The kernel sends Pdeathsig when the thread that started the server ends, and tests that enter namespaces end threads.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- server.Start()
		server.Wait() //nolint:errcheck // it is killed in the end
	}()
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	stop := func() {
		server.Process.Kill() //nolint:errcheck // it may have exited
		<-exited
	}
	t.Cleanup(stop)
	late := time.After(startTimeout)
	for {
		select {
		case <-exited:
			t.Fatalf("%s has exited:\n%s", server, output.String())
		case <-late:
			stop()
			t.Fatalf("%s does not listen after %v:\n%s", server, startTimeout, output.String())
		case <-time.After(20 * time.Millisecond):
			if c, err := net.Dial("tcp", address); err == nil && c.Close() == nil { //nolint:noctx // it is on this machine
				return
			}
		}
	}
}
