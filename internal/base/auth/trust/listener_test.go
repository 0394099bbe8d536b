package trust

import (
	"net"
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// TestProtect does not encrypt what stays with this user on this machine.
func TestProtect(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if plain, err := Anonymous("none").Protect(t.Context(), conn); err != nil || plain != conn {
		t.Errorf("%v, %v", plain, err)
	}
	if users, err := platform.Listeners(unix.AF_INET, l.Addr().(*net.TCPAddr).Port); err != nil || !slices.Equal(slices.Compact(users), []int{os.Geteuid()}) {
		t.Errorf("the users that listen: %v, %v", users, err)
	}
}

// connTo is a connection of which only the remote address is used.
type connTo struct {
	net.Conn
	port int
}

func (c connTo) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: c.port} }

// TestNoListener asks for the user of a port on which nothing listens. A bound socket keeps other tests from taking it, on any address.
func TestNoListener(t *testing.T) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	if err := unix.Bind(fd, &unix.SockaddrInet4{}); err != nil {
		t.Fatal(err)
	}
	bound, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	if listenerIsSameUser(connTo{port: bound.(*unix.SockaddrInet4).Port}) {
		t.Error("a port without a listener belongs to this user")
	}
}
