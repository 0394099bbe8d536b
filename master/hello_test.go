package master

import (
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc/peer"

	"fletch/internal/cluster/api"
)

// TestMachineOf distinguishes addresses of this machine from others.
func TestMachineOf(t *testing.T) {
	for address, want := range map[string][2]bool{"127.0.0.1:1": {true, false}, "203.0.113.1:1": {false, true}, "worker2:1": {false, false}} {
		if own, other := machineOf()(address); own != want[0] || other != want[1] {
			t.Errorf("%s: own %t, other %t", address, own, other)
		}
	}
}

// TestWorkersOutOfReach connects workers from several machines. Workers that can be reached only from their own machine
// must all be on the same one, which may be the master's.
func TestWorkersOutOfReach(t *testing.T) {
	at := func(ip string) net.Addr { return &net.TCPAddr{IP: net.ParseIP(ip), Port: 1000} }
	type worker struct{ advertised, theirs, ours string }
	for _, test := range []struct {
		first, second worker
		want          string // part of the second worker's refusal; empty if it is accepted
	}{
		{worker{"127.0.0.1:1", "10.0.0.2", "10.0.0.1"}, worker{"127.0.0.1:2", "10.0.0.2", "10.0.0.1"}, ""},
		{worker{"127.0.0.1:1", "127.0.0.1", "127.0.0.1"}, worker{"127.0.0.1:2", "10.0.0.1", "10.0.0.1"}, ""}, // the master's machine, by its other address
		{worker{"127.0.0.1:1", "::1", "::1"}, worker{"127.0.0.1:2", "127.0.0.1", "127.0.0.1"}, ""},
		{worker{"127.0.0.1:1", "127.0.0.1", "127.0.0.1"}, worker{"10.0.0.2:1", "10.0.0.2", "10.0.0.1"}, ""},
		{worker{"worker3:1", "10.0.0.3", "10.0.0.1"}, worker{"127.0.0.1:1", "10.0.0.2", "10.0.0.1"}, ""},
		{worker{"127.0.0.1:1", "127.0.0.1", "127.0.0.1"}, worker{"127.0.0.1:1", "10.0.0.2", "10.0.0.1"}, "--listen 10.0.0.2:7401"},
		{worker{"127.0.0.1:1", "10.0.0.3", "10.0.0.1"}, worker{"localhost:1", "10.0.0.2", "10.0.0.1"}, "--listen 10.0.0.2:7401"},
		{worker{"[::1]:1", "fd00::3", "fd00::1"}, worker{"[::]:1", "fd00::2", "fd00::1"}, "--listen [fd00::2]:7401"},
		{worker{"127.0.0.1:1", "10.0.0.2", "10.0.0.1"}, worker{"127.0.0.1:1", "127.0.0.1", "127.0.0.1"}, "--listen HOST:7401"},
	} {
		there := loopbackWorkers{}
		admit := func(w worker) error {
			return there.admit(&connection{}, &api.Hello{Id: "w1", Address: w.advertised}, &peer.Peer{Addr: at(w.theirs), LocalAddr: at(w.ours)})
		}
		if err := admit(test.first); err != nil {
			t.Errorf("%+v: the first is refused: %v", test, err)
		}
		if err := admit(test.second); (err != nil) != (test.want != "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestLabelsOfHello(t *testing.T) {
	for labels, valid := range map[string]bool{"a100 gpu": true, "gpu a100": false, "gpu gpu": false, "a,b": false, "GPU": false, "": false} {
		if err := checkHello(&api.Hello{Slots: 1, Address: "127.0.0.1:1", Labels: strings.Fields(labels), Dedicated: true}, "c"); (err == nil) != valid {
			t.Errorf("%q: %v", labels, err)
		}
	}
}
