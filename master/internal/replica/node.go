package replica

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Settings for raft. An entry holds many commands, so a message with few entries is already large.
const (
	maxAppendEntries = 64
	transportTimeout = 3 * time.Second // for a message; after this time a connection that a broken network has cut is given up
	maxPooledConns   = 3               // to each master
	rpcsInFlight     = 1               // no pipeline, see below
	segmentBytes     = 16 << 20        // of the log's files
	cachedEntries    = 8               // the latest ones, which raft reads again at once to send and to apply them
)

// With a pipeline, a follower may stop receiving entries while heartbeats still arrive. This happens if it refuses
// entries, for example after a restart, just when more are sent. It lasts until the leader stops: in hashicorp/raft
// v1.7.3 the sender waits for a reader that is gone. Entries hold many commands, so little is lost without a pipeline.

// node is raft with everything that it uses.
type node struct {
	config    Config
	machine   *machine
	failure   *failure
	log       hclog.Logger
	disk      *disk
	stream    *stream
	transport *transport
	raft      *raft.Raft     // nil until boot has succeeded
	undamaged bool           // the log was found undamaged
	replays   uint64         // the last index that the log had at the start
	watch     sync.WaitGroup // of the inbox, watchCandidate and watchAbstention, which end with the stream

	halting sync.Once
	halted  raft.Future // set by halt: raft's goroutines have ended
}

func newNode(r *Replica, log store) *node {
	n := &node{
		config: r.config, machine: r.machine, failure: r.failure, log: newRaftLog(r.config.Log),
		disk:   &disk{store: log, deadline: r.config.WriteDeadline, failure: r.failure},
		stream: r.stream,
	}
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: n.stream, MaxPool: maxPooledConns, MaxRPCsInFlight: rpcsInFlight, Timeout: transportTimeout, Logger: n.log,
		MsgpackUseNewTimeFormat: true,
	})
	n.transport = &transport{NetworkTransport: network, stream: n.stream, messages: make(chan raft.RPC, 1)}
	return n
}

// boot verifies the log and starts raft.
func (n *node) boot(files *snapshots) error {
	err := n.disk.verify()
	if err == nil {
		n.undamaged = true
		var starting sync.WaitGroup // raftDisk may end the goroutine
		starting.Go(func() { n.raft, err = n.start(files) })
		starting.Wait()
	}
	if n.raft != nil {
		n.stream.raft.Store(n.raft)
		n.openInbox()
		n.watch.Go(n.watchCandidate)
		if n.disk.abstains.Load() {
			n.watch.Go(n.watchAbstention)
		}
	}
	if cause := n.failure.cause(); cause != nil {
		return cause
	}
	return err
}

func (n *node) start(files *snapshots) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(n.config.ID)
	config.HeartbeatTimeout, config.ElectionTimeout = n.config.ElectionTimeout, n.config.ElectionTimeout
	config.LeaderLeaseTimeout = n.config.ElectionTimeout // no decision relies on the lease alone
	config.MaxAppendEntries = maxAppendEntries
	config.SnapshotThreshold = 1 << 62 // growth decides when
	config.TrailingLogs = n.machine.growth.limits.trailing
	config.ShutdownOnRemove = false // a removed master stays a follower until it is stopped
	config.NoLegacyTelemetry = true
	config.Logger = n.log

	if err := n.bootstrap(config, files); err != nil {
		return nil, fmt.Errorf("start the cluster: %w", err)
	}
	abstains, err := n.disk.GetUint64(abstainsKey)
	if err != nil {
		return nil, err
	}
	n.disk.abstains.Store(abstains != 0)
	if err := n.checkGap(files); err != nil {
		return nil, err
	}
	own, err := files.List()
	if err != nil {
		return nil, err
	}
	n.machine.own = len(own) > 0
	if n.replays, err = n.disk.LastIndex(); err != nil {
		return nil, err
	}
	cached, err := raft.NewLogCache(cachedEntries, raftDisk{n.disk})
	if err != nil {
		return nil, err
	}
	return raft.NewRaft(config, n.machine, cached, raftDisk{n.disk}, raftSnapshots{files, n.disk}, n.transport)
}

// openInbox lets raft receive messages, until the stream is shut down.
func (n *node) openInbox() {
	in := &inbox{raft: n.raft, log: n.disk, to: n.transport.messages}
	network := n.transport.NetworkTransport
	network.SetHeartbeatHandler(in.heartbeat)
	n.watch.Go(func() { in.run(n.stream.ctx, network.Consumer()) })
}

// bootstrap writes the first masters into an empty log.
func (n *node) bootstrap(config *raft.Config, snapshots raft.SnapshotStore) error {
	if len(n.config.Bootstrap) == 0 {
		return nil
	}
	if err := n.undoBootstrap(snapshots); err != nil {
		return err
	}
	used, err := raft.HasExistingState(n.disk, n.disk, snapshots)
	if err != nil || used {
		return err
	}
	if !slices.ContainsFunc(n.config.Bootstrap, func(s Server) bool { return s.ID == n.config.ID && s.Address == n.config.Address }) {
		return fmt.Errorf("master %s at %s is not among the first masters: add it to the list, or start it with --join", n.config.ID, n.config.Address)
	}
	if len(n.config.Bootstrap) > 1 {
		if err := n.disk.SetUint64(abstainsKey, 1); err != nil {
			return err
		}
	}
	var first raft.Configuration
	for _, s := range n.config.Bootstrap {
		first.Servers = append(first.Servers, raft.Server{ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address)})
	}
	return raft.BootstrapCluster(config, n.disk, n.disk, snapshots, n.transport, first)
}

// undoBootstrap undoes an unfinished bootstrap. All that it can have written is the first term, in which no master votes.
func (n *node) undoBootstrap(snapshots raft.SnapshotStore) error {
	list, err := snapshots.List()
	if err != nil {
		return err
	}
	last, err := n.disk.LastIndex()
	if err != nil {
		return err
	}
	key := []byte("CurrentTerm") // raft's
	if term, err := n.disk.GetUint64(key); err != nil || term != 1 || last > 0 || len(list) > 0 {
		return err
	}
	return n.disk.SetUint64(key, 0)
}

// checkGap returns an error if entries are missing between the newest snapshot and the log, because raft would notice
// that too late. If the master crashed while it installed that snapshot, checkGap finishes the installation.
func (n *node) checkGap(files *snapshots) error {
	list, err := files.List()
	if err != nil {
		return err
	}
	var covered uint64
	if len(list) > 0 {
		covered = list[0].Index
	}
	first, err := n.disk.FirstIndex()
	if err != nil {
		return err
	}
	if first > covered+1 {
		return fmt.Errorf("the log starts at entry %d, but the newest snapshot ends at %d: a snapshot is missing (%w)", first, covered, errDamaged)
	}
	if len(list) == 0 {
		return nil
	}
	return n.disk.dropSuperseded(covered, list[0].Term)
}

// halt tells raft to stop. Callers that wait for raft to take a command get an error.
func (n *node) halt() {
	n.halting.Do(func() { n.halted = n.raft.Shutdown() })
}

// stop stops raft and closes what it uses. After a failure some of it may be left behind.
func (n *node) stop() error {
	if n.raft != nil {
		n.halt()
	}
	closed := errors.Join(n.transport.Close(), n.stream.shutdown())
	n.watch.Wait()
	var ended error
	if n.raft != nil {
		ended = within(n.config.WriteDeadline, "raft's goroutines", n.halted.Error)
	}
	if n.undamaged && ended == nil && n.failure.cause() == nil { // a refused log must be refused again at the next start
		ended = n.disk.markEnd()
	}
	return errors.Join(closed, ended, within(n.config.WriteDeadline, "writes to the log", n.disk.Close))
}
