package serve

import (
	"context"
	"errors"
	"fmt"
	"net"

	"golang.org/x/sys/unix"
)

// Listen listens on a TCP address, host:port. Unless open is set, it accepts only addresses of this machine (127.0.0.0/8, ::1, localhost).
func Listen(address string, open bool) (net.Listener, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("listen on %q: use host:port, such as 127.0.0.1:7070", address)
	}
	if !open && !loopback(host) {
		return nil, fmt.Errorf("listen on %s: anybody who reaches this address could run code here: name the cluster's secret with --secret (fletch secret create "+
			"makes one), choose an address of this machine such as 127.0.0.1, or accept that with --insecure", address)
	}
	l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", address)
	switch {
	case errors.Is(err, unix.EADDRINUSE):
		return nil, fmt.Errorf("address %s is in use: stop the program that uses it, or choose another address with --listen", address)
	case errors.Is(err, unix.EADDRNOTAVAIL):
		return nil, fmt.Errorf("address %s does not belong to this machine: choose another with --listen", address)
	case errors.Is(err, unix.EACCES):
		return nil, fmt.Errorf("this user may not listen on %s, as ports below 1024 need a privilege: choose another address with --listen", address)
	case err != nil:
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	// A name may mean any address, so check what the listener is bound to.
	if bound, ok := l.Addr().(*net.TCPAddr); !open && (!ok || !bound.IP.IsLoopback()) {
		return nil, errors.Join(fmt.Errorf("listen on %s: %s can be reached from other machines: name the cluster's secret with --secret, or accept that with --insecure", address, l.Addr()), l.Close())
	}
	return l, nil
}

func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
