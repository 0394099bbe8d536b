//go:build integration

package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"fletch/internal/cluster/api"
	"fletch/test/harness"
)

// TestForeignBytes sends data of other protocols to each port. The daemons must close the connection and continue.
func TestForeignBytes(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	const seed = 7
	noise := make([]byte, 1<<20)
	random := rand.New(rand.NewPCG(seed, seed))
	for i := range noise {
		noise[i] = byte(random.Uint32())
	}
	const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	huge := binary.BigEndian.AppendUint32(nil, 0xffffff00) // a frame of 16 MiB, of type 0
	for name, text := range map[string]string{
		"noise":                string(noise),
		"zeros":                string(make([]byte, 1<<20)),
		"TLS":                  "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + string(noise[:500]),
		"SSH":                  "SSH-2.0-OpenSSH_9.6\r\n" + string(noise[:500]),
		"a preface, and noise": preface + string(noise),
		"a preface, and a frame that is too large": preface + string(huge) + string(noise),
		"raft of another cluster":                  fmt.Sprintf("FLETCH-RAFT/%d another\n", api.Protocol) + string(noise),
		"raft without an end":                      "FLETCH-RAFT/1 " + strings.Repeat("x", 1<<20),
		"a header without an end":                  "GET / HTTP/1.1\r\nHost: x\r\nX: " + strings.Repeat("x", 1<<20),
		"an address without an end":                "GET /" + strings.Repeat("x", 1<<20),
	} {
		for _, p := range append(c.Masters, c.Workers...) {
			if err := hungUp(p.Address, text); err != nil {
				t.Errorf("%s to %s (seed %d): %v", name, p.ID, seed, err)
			}
		}
	}
	for _, p := range append(c.Masters, c.Workers...) {
		healthy(t, p)
	}
}

// hungUp sends a text and checks that the connection ends.
func hungUp(address, text string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(harness.Timeout)); err != nil {
		return err
	}
	sent := make(chan error, 1)
	go func() {
		_, err := io.WriteString(conn, text)
		sent <- err
	}()
	_, err = io.Copy(io.Discard, conn)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		err = nil // reset or closed
	}
	if sendErr := <-sent; errors.Is(sendErr, os.ErrDeadlineExceeded) {
		err = errors.Join(err, sendErr)
	}
	return err
}

// healthy checks that a daemon is still the same process and not too large, and waits until it is ready: there may be an election.
func healthy(t *testing.T, p harness.Process) {
	t.Helper()
	if err := syscall.Kill(p.PID, 0); err != nil {
		t.Errorf("%s is gone: %v", p.ID, err)
	}
	p.Get(t, "/readyz")
	// Messages of 64 MiB from other tests leave as much garbage until it is collected.
	if bytes := p.Metric(t, "process_resident_memory_bytes"); bytes > 512<<20 {
		t.Errorf("%s uses %.0f bytes", p.ID, bytes)
	}
}

// TestOversizedMessages sends messages and requests that are well-formed but too large, and calls of unknown methods.
func TestOversizedMessages(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()
	for _, m := range c.Masters {
		conn, err := grpc.NewClient("passthrough:///"+m.Address, api.DialOptions(harness.Owner)...)
		harness.Must(t, err)
		defer conn.Close()
		request := &api.SubmitRequest{Id: "large", Args: []string{string(bytes.Repeat([]byte("x"), 80<<20))}}
		_, err = api.NewClusterClient(conn).Submit(ctx, request)
		if err == nil || !strings.Contains(err.Error(), "larger than max") {
			t.Errorf("%s answers a large message with %v", m.ID, err)
		}
		err = conn.Invoke(ctx, "/fletch.Nobody/Call", &emptypb.Empty{}, &emptypb.Empty{})
		if err == nil || !strings.Contains(err.Error(), "unknown service") {
			t.Errorf("%s answers an unknown call with %v", m.ID, err)
		}
	}
	for _, w := range c.Workers {
		for _, path := range []string{"/v1/jobs/none/shuffle/0/0-1?attempts=x", "/v1/jobs/../../shuffle", "/v1/jobs/none/logs", "/" + strings.Repeat("x", 200<<10)} {
			reply, err := harness.HTTP.Get("http://" + w.Address + path)
			harness.Must(t, err)
			reply.Body.Close()
			if reply.StatusCode < 400 || reply.StatusCode >= 500 {
				t.Errorf("%s answers %.60s with %s", w.ID, path, reply.Status)
			}
		}
	}
	for _, p := range append(c.Masters, c.Workers...) {
		healthy(t, p)
	}
}
