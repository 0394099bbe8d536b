// Package loopback hands out addresses for servers that tests and benchmarks can't pass a listener to: child processes, and servers
// that restart.
//
// Binding port 0 and releasing it is a race, because the kernel may give the port to any other socket meanwhile. Instead, each process
// has an IP address of its own in 127.0.0.0/8, derived from its process ID, and counts up through ports that the kernel never assigns.
// This package is not an API.
package loopback

import (
	"net/netip"
	"os"
	"sync/atomic"
)

// The ports end below Linux's ephemeral range, which starts at 32768.
const firstPort, ports = 12000, 20000

var issued atomic.Uint32

// Address returns a HOST:PORT that no other call returns, in this process or in another. Connections to it are refused until the caller
// listens on it.
func Address() string {
	pid := os.Getpid() // at most 22 bits
	ip := netip.AddrFrom4([4]byte{127, byte(64 + pid>>16), byte(pid >> 8), byte(pid)})
	return netip.AddrPortFrom(ip, uint16(firstPort+issued.Add(1)%ports)).String()
}
