package client

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// TestCloseLingers lets a server send more than the kernel buffers after the client has begun to close.
func TestCloseLingers(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	conn, err := dial(t.Context(), listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	patient := conn.(lingeringConn)
	patient.limit = time.Hour
	closed := make(chan error, 1)
	go func() { closed <- patient.Close() }()
	_, read := io.ReadAll(server)
	_, written := server.Write(make([]byte, 16<<20))
	if err := errors.Join(read, written, server.Close(), <-closed); err != nil {
		t.Error(err)
	}
}
