package trust

import (
	"net"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// listenerIsSameUser reports whether the server of a connection on this machine belongs to this user. Another user may have taken the port of a
// process that has ended. It returns false if the kernel does not provide that information.
func listenerIsSameUser(conn net.Conn) bool {
	server, ok := conn.RemoteAddr().(*net.TCPAddr)
	if !ok || os.Geteuid() == unmapped {
		return false
	}
	users, err := platform.Listeners(unix.AF_INET, server.Port)
	more, err6 := platform.Listeners(unix.AF_INET6, server.Port)
	users = append(users, more...)
	return err == nil && err6 == nil && len(users) > 0 && !slices.ContainsFunc(users, func(user int) bool { return user != os.Geteuid() })
}

// unmapped is the ID that all other users have in an executor's namespace. The user nobody has it too.
const unmapped = 65534
