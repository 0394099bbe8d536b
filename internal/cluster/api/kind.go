package api

import "errors"

// kind says which of the errors that callers distinguish an Error is. It is zero for all others.
// The numbers are part of the protocol.
type kind uint32

const (
	kindNotLeader  kind = 1
	kindNotFound   kind = 2
	kindNewMasters kind = 3
	kindProtocol   kind = 4
)

// NotLeader means that a master can't answer because it does not lead.
type NotLeader struct {
	Leader string // address; empty if it is unknown
}

func (e *NotLeader) Error() string {
	if e.Leader == "" {
		return "this master does not lead, and knows no leader: try again, or ask another master"
	}
	return "this master does not lead: ask the leader, " + e.Leader
}

// NotFound means that something does not exist.
type NotFound struct {
	What string // such as "job wordcount-1"
}

func (e *NotFound) Error() string { return "there is no " + e.What }

// ErrNewMasters refuses a worker whose epoch comes from masters with another state.
var ErrNewMasters = errors.New("the masters were rebuilt or restored since this worker joined, or have forgotten it")

// ErrNoMembers means that a master has neither started a cluster nor joined one.
var ErrNoMembers = errors.New("this master belongs to no cluster: start it with --peers to create one or with --join to join one, or run \"fletch master add\"")

// ErrUnreachable means that a call got no answer: nothing listens at the address, or the connection broke. The request
// may still have been carried out.
var ErrUnreachable = errors.New("unreachable")
