package api

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/grpc/metadata"

	"fletch/fault"
)

// Protocol is the version of everything that clients, masters, agents and executors send to each other. Builds with
// the same number work together, and all others refuse each other. It rises when the previous build would misinterpret
// a message, or drop a field that a job's result depends on.
//
// Every gRPC call and reply has it in a header. The preamble of package replica and the answer of package describe
// have it too. Plain HTTP goes only to peers that have passed one of these checks.
const Protocol = 5

const protocolHeader = "fletch-protocol"

// ErrProtocol means that the two sides of a call have different protocols.
var ErrProtocol = fault.WithClass(fault.Permanent, errors.New("the protocols differ"))

// ErrOldProgram means that a job's plugin or static program has a lower protocol.
var ErrOldProgram = fault.WithClass(fault.Permanent, errors.New(
	"the job is built with an earlier version of Fletch: with the current fletch, update the job's copy of Fletch "+
		"(fletch vendor), rebuild the job, and submit it again"))

// announce adds this protocol to the headers of an outgoing call.
func announce(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, protocolHeader, strconv.Itoa(Protocol))
}

// replyHeader returns the headers with which a server states its protocol.
func replyHeader() metadata.MD { return metadata.Pairs(protocolHeader, strconv.Itoa(Protocol)) }

// checkCaller returns an error unless an incoming call has this protocol.
func checkCaller(ctx context.Context, method string) error {
	return compareProtocols(method, protocolIn(metadata.ValueFromIncomingContext(ctx, protocolHeader)), Protocol)
}

// checkServer returns an error unless a reply has this protocol. A server that states none has performed the call
// without any check, so clients, workers and masters begin with a call that only reads.
func checkServer(header metadata.MD, method string) error {
	return compareProtocols(method, Protocol, protocolIn(header.Get(protocolHeader)))
}

// protocolIn returns the number in the values of a header, or zero.
func protocolIn(values []string) int {
	if len(values) != 1 {
		return 0
	}
	n, _ := strconv.Atoi(values[0]) //nolint:errcheck // a value that is no number never matches
	return n
}

// compareProtocols returns an error for the caller's user if the two sides differ.
func compareProtocols(method string, caller, server int) error {
	if caller == server {
		return nil
	}
	isJob := strings.HasPrefix(method, "/"+Executors_ServiceDesc.ServiceName+"/")
	switch {
	case isJob && caller < server:
		return fmt.Errorf("%w: %w", ErrProtocol, ErrOldProgram)
	case isJob:
		return fmt.Errorf("%w: the job is built with a later version of Fletch than the worker: upgrade the cluster",
			ErrProtocol)
	case caller < server:
		return fmt.Errorf("%w: the master runs a later version of Fletch than this program: "+
			"upgrade this program to the cluster's version", ErrProtocol)
	}
	return fmt.Errorf("%w: the master runs an earlier version of Fletch than this program: use the cluster's version, "+
		"or stop all its masters and workers, and start them with this one", ErrProtocol)
}
