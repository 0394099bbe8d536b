//go:build fletch_posix

package platform

import "os"

const maxRSSUnit = 1 << 10

// bootID is good enough for tests, which have no /proc. It would confuse two containers with one host name.
func bootID() (string, error) { return os.Hostname() }
