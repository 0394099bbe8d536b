package replica

import (
	"context"
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// inbox hands the messages of other masters to raft's main goroutine, and to no other. On the way it corrects what
// hashicorp/raft v1.7.3 would get wrong: see "Receiving messages" in docs/internals/replication.md.
type inbox struct {
	raft *raft.Raft
	log  raft.LogStore
	to   chan<- raft.RPC // see transport.messages
}

// run passes messages on, in their order, until ctx ends.
func (in *inbox) run(ctx context.Context, from <-chan raft.RPC) {
	for {
		select {
		case rpc := <-from:
			in.receive(ctx, rpc)
		case <-ctx.Done():
			return
		}
	}
}

func (in *inbox) receive(ctx context.Context, rpc raft.RPC) {
	switch request := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		limitCommit(request)
		in.skipCompacted(request)
	case *raft.InstallSnapshotRequest:
		if in.hasEntriesOf(ctx, request) {
			_, err := io.Copy(io.Discard, rpc.Reader) // the leader reads the answer only after it has sent everything
			rpc.Respond(&raft.InstallSnapshotResponse{Term: request.Term, Success: true}, err)
			return
		}
	}
	in.send(ctx, rpc)
}

func (in *inbox) send(ctx context.Context, rpc raft.RPC) {
	select {
	case in.to <- rpc:
	case <-ctx.Done():
	}
}

// limitCommit keeps a message from committing entries after its own last one. Raft would commit up to the end of this
// master's log, where entries of a former leader may remain.
func limitCommit(request *raft.AppendEntriesRequest) {
	last := request.PrevLogEntry + uint64(len(request.Entries))
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, last)
}

// skipCompacted removes the part of a message that only this master's snapshot has. Raft would look for it in the log,
// and refuse the message. Those entries are committed, so they equal the leader's without a check.
func (in *inbox) skipCompacted(request *raft.AppendEntriesRequest) {
	compacted := in.raft.AppliedIndex() // if the log is empty
	first, err := in.log.FirstIndex()
	if err != nil {
		return // the log is closed
	}
	if first > 0 {
		compacted = first - 1
	}
	if request.PrevLogEntry > compacted {
		return
	}
	request.PrevLogEntry = 0 // raft checks nothing then
	request.PrevLogTerm = 0
	request.Entries = slices.DeleteFunc(request.Entries, func(entry *raft.Log) bool { return entry.Index <= compacted })
}

// hasEntriesOf reports whether this master already has every entry that a snapshot of the current leader covers. Raft
// would install it all the same, and so go back to an earlier state and earlier members.
//
// It asks raft, with a message that appends nothing after the snapshot's last entry. Raft answers that after all
// earlier messages, and only heartbeats can come between it and the snapshot. So the result is still true then.
func (in *inbox) hasEntriesOf(ctx context.Context, snapshot *raft.InstallSnapshotRequest) bool {
	probe := &raft.AppendEntriesRequest{
		RPCHeader: snapshot.RPCHeader, Term: snapshot.Term,
		PrevLogEntry: snapshot.LastLogIndex, PrevLogTerm: snapshot.LastLogTerm,
	}
	answers := make(chan raft.RPCResponse, 1)
	in.send(ctx, raft.RPC{Command: probe, RespChan: answers})
	select {
	case answer := <-answers:
		response, ok := answer.Response.(*raft.AppendEntriesResponse)
		if !ok || response.Term != snapshot.Term {
			return false // raft refuses the snapshot as well
		}
		return response.Success || snapshot.LastLogIndex <= in.raft.AppliedIndex()
	case <-ctx.Done():
		return false
	}
}

// heartbeat answers a heartbeat on its connection's goroutine, so that a leader does not step down while its followers
// wait for their disks. It changes nothing: raft gets a copy, which is like a message that the network has delayed.
//
// The answer acknowledges no entry. It says only that this master has not voted in a later term, which is true
// because raft raises its term before it votes.
func (in *inbox) heartbeat(rpc raft.RPC) {
	select {
	case in.to <- raft.RPC{Command: rpc.Command, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // raft is busy; when it has stored entries or a vote, it counts that as contact with the leader
	}
	term := in.raft.CurrentTerm()
	request, ok := rpc.Command.(*raft.AppendEntriesRequest)
	rpc.Respond(&raft.AppendEntriesResponse{Term: term, Success: ok && request.Term >= term}, nil)
}
