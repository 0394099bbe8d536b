package loopback

import (
	"net"
	"net/netip"
	"testing"
)

func TestAddress(t *testing.T) {
	for range 100 {
		address := Address()
		if ip := netip.MustParseAddrPort(address).Addr(); !ip.IsLoopback() || ip == netip.MustParseAddr("127.0.0.1") {
			t.Fatalf("%s is not on a loopback address of its own", address)
		}
		l, err := net.Listen("tcp", address) // fails if an earlier call returned it
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
}
