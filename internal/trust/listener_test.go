package trust

import (
	"net"
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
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
	if users, err := listeners(unix.AF_INET, l.Addr().(*net.TCPAddr).Port); err != nil || !slices.Equal(users, []int{os.Geteuid()}) {
		t.Errorf("the users that listen: %v, %v", users, err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if listenerIsSameUser(conn) {
		t.Error("nobody listens there")
	}
}
