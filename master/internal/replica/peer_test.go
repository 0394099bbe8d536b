package replica

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"fletch/master/state"
	"fletch/test/loopback"
)

// peer is a master that the test plays: it sends one real master exactly the messages that the test names.
type peer struct {
	t       *testing.T
	network *raft.NetworkTransport
	header  raft.RPCHeader
	to      *master
	term    uint64
	log     []*raft.Log // from index 1
}

func newPeer(t *testing.T, id string, to *master, term uint64) *peer {
	address := loopback.Address()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(address)}
	return &peer{t: t, network: idleNode(t, id, address).transport.NetworkTransport, header: header, to: to, term: term}
}

// newFollower starts a master that knows no members, so it never stands for election.
func newFollower(t *testing.T) (*cluster, *master) {
	c := &cluster{t: t}
	c.declare(1)
	m := c.masters["m1"]
	c.run(m.ID, Config{})
	receive(t, m.replica.started)
	return c, m
}

// successor returns the leader of the next term, which has the first entries of p.
func (p *peer) successor(id string, entries int) *peer {
	next := newPeer(p.t, id, p.to, p.term+1)
	next.log = slices.Clone(p.log[:entries])
	return next
}

// grow extends the peer's log to this index. Each entry submits a job that is named after the peer and the index.
func (p *peer) grow(last uint64) *peer {
	for index := uint64(len(p.log)) + 1; index <= last; index++ {
		payload, err := encodeCommand(submitOf(fmt.Sprintf("%s-%d", p.header.ID, index), 1))
		if err != nil {
			p.t.Fatal(err)
		}
		p.log = append(p.log, &raft.Log{Index: index, Term: p.term, Data: encodeEntry(payload)})
	}
	return p
}

// stateAt returns the state after the peer's first entries.
func (p *peer) stateAt(index uint64) *state.Machine {
	m := newMachine(newFailure(), defaultLimits, Config{})
	m.ApplyBatch(p.log[:index])
	return m.mu.state.Machine
}

func (p *peer) request(request *raft.AppendEntriesRequest) bool {
	p.t.Helper()
	request.RPCHeader = p.header
	request.Term = p.term
	var response raft.AppendEntriesResponse
	if err := p.network.AppendEntries("", raft.ServerAddress(p.to.Address), request, &response); err != nil {
		p.t.Fatal(err)
	}
	return response.Success
}

func (p *peer) heartbeat() bool { return p.request(new(raft.AppendEntriesRequest)) }

// send sends the entries after prev up to last, which the master must accept.
func (p *peer) send(prev, last, commit uint64) {
	p.t.Helper()
	request := &raft.AppendEntriesRequest{PrevLogEntry: prev, Entries: p.log[prev:last], LeaderCommitIndex: commit}
	if prev > 0 {
		request.PrevLogTerm = p.log[prev-1].Term
	}
	if !p.request(request) {
		p.t.Fatalf("the entries after %d up to %d are refused", prev, last)
	}
}

// sendSnapshot sends the state at an index, which the master must accept.
func (p *peer) sendSnapshot(index uint64) {
	p.t.Helper()
	content := encodeSnapshot(p.t, p.stateAt(index))
	request := &raft.InstallSnapshotRequest{
		RPCHeader: p.header, SnapshotVersion: raft.SnapshotVersionMax, Term: p.term, Size: int64(len(content)),
		LastLogIndex: index, LastLogTerm: p.log[index-1].Term,
		Configuration: raft.EncodeConfiguration(raft.Configuration{}),
	}
	var response raft.InstallSnapshotResponse
	err := p.network.InstallSnapshot("", raft.ServerAddress(p.to.Address), request, &response, bytes.NewReader(content))
	if err != nil || !response.Success {
		p.t.Fatalf("the snapshot at %d is refused: %v", index, err)
	}
}

// askForVote reports whether the master votes for the peer.
func (p *peer) askForVote() bool {
	request := &raft.RequestVoteRequest{RPCHeader: p.header, Term: p.term, LeadershipTransfer: true}
	if len(p.log) > 0 {
		last := p.log[len(p.log)-1]
		request.LastLogIndex = last.Index
		request.LastLogTerm = last.Term
	}
	var response raft.RequestVoteResponse
	err := p.network.RequestVote("", raft.ServerAddress(p.to.Address), request, &response)
	return err == nil && response.Granted
}

// expectState checks that the master has applied the peer's entries up to an index, and no others.
func (p *peer) expectState(index uint64) {
	p.t.Helper()
	synctest.Wait()
	var have []string
	p.to.replica.Read(func(m *state.Machine) { have = jobIDs(m) })
	if want := jobIDs(p.stateAt(index)); !slices.Equal(have, want) {
		p.t.Errorf("the master has the jobs %v, want %v", have, want)
	}
}

func jobIDs(m *state.Machine) []string {
	var ids []string
	for _, j := range m.Jobs() {
		ids = append(ids, j.ID)
	}
	slices.Sort(ids)
	return ids
}
