package serve

import (
	"errors"
	"strings"
)

// protocol is what a connection uses.
type protocol int

const (
	unknownProtocol protocol = iota
	raftProtocol
	grpcProtocol
	httpProtocol
	encrypted
)

var errUnknownProtocol = errors.New("not a protocol of this port")

// prefixes are the first bytes of each protocol. None is a prefix of another.
var prefixes = []struct {
	text string
	is   protocol
}{
	{"FLETCH-RAFT/", raftProtocol},
	{"PRI * HTTP/2.0", grpcProtocol},
	{"GET ", httpProtocol},
	{"HEAD ", httpProtocol},
	{"POST ", httpProtocol},
	{"PUT ", httpProtocol},
	{"PATCH ", httpProtocol},
	{"DELETE ", httpProtocol},
	{"OPTIONS ", httpProtocol},
	{"\x16\x03", encrypted}, // a handshake of TLS
}

const longestPrefix = len("PRI * HTTP/2.0")

// protocolOf returns the protocol of a connection that starts with first, and whether first is enough to know it.
func protocolOf(first []byte) (p protocol, known bool) {
	known = true
	for _, prefix := range prefixes {
		if strings.HasPrefix(string(first), prefix.text) {
			return prefix.is, true
		}
		if strings.HasPrefix(prefix.text, string(first)) {
			known = false
		}
	}
	return unknownProtocol, known
}
