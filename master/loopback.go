package master

import (
	"fmt"
	"net"

	"google.golang.org/grpc/peer"

	"fletch/internal/cluster/api"
)

// loopbackWorkers holds the machines of those workers that can be reached only from their own machine, such as on 127.0.0.1. It
// maps their connections to the IP addresses that they come from. Such workers can work together if they are all on one
// machine, wherever the master is.
type loopbackWorkers map[*connection]net.IP

// admit refuses such a worker if another one is on another machine, because neither could fetch the other's blocks.
// from is the connection of the new worker.
func (ws loopbackWorkers) admit(c *connection, h *api.Hello, from *peer.Peer) error {
	host, _, err := net.SplitHostPort(h.GetAddress())
	if err != nil {
		return err
	}
	ip, home := net.ParseIP(host), hostOf(from.Addr)
	if home == nil || host != "localhost" && !ip.IsLoopback() && !ip.IsUnspecified() {
		return nil
	}
	listen := home.String()
	if home.IsLoopback() || home.Equal(hostOf(from.LocalAddr)) { // the master's machine
		home, listen = net.IPv6loopback, "HOST"
	}
	for _, other := range ws {
		if !home.Equal(other) {
			return fmt.Errorf("worker %.100q has the address %.100q, which only its own machine can reach, and so has a worker on another machine: they could not fetch each other's data. "+
				"Start it with --listen %s --insecure, or set --advertise to an address that other machines can reach", h.GetId(), h.GetAddress(), net.JoinHostPort(listen, "7401"))
		}
	}
	ws[c] = home
	return nil
}

// machineOf returns a function that reports whether an address is a loopback address, or has an IP address that this
// machine doesn't have (remote).
func machineOf() func(address string) (loopback, remote bool) {
	here := map[string]bool{}
	own, err := net.InterfaceAddrs()
	for _, a := range own {
		if n, ok := a.(*net.IPNet); ok {
			here[n.IP.String()] = true
		}
	}
	return func(address string) (loopback, remote bool) {
		host, _, _ := net.SplitHostPort(address) //nolint:errcheck // checkHello has checked it
		ip := net.ParseIP(host)
		return ip.IsLoopback(), err == nil && ip != nil && !ip.IsLoopback() && !here[ip.String()]
	}
}

// hostOf returns the IP address of one end of a connection, or nil.
func hostOf(a net.Addr) net.IP {
	if tcp, ok := a.(*net.TCPAddr); ok {
		return tcp.IP
	}
	return nil
}
