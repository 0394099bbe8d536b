package replica

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"fletch/internal/base/auth/trust"
	"fletch/master/internal/archive"
	"fletch/master/state"
)

// Config configures a replica. ID, Address, Dir, Cluster and Listener are required.
type Config struct {
	// ID names the master within its cluster. A master that has lost its directory may keep its ID only with Bootstrap;
	// see abstainsKey.
	ID string
	// Address is where the other masters reach this one. Raft, an api.NotLeader and clients use it.
	Address string
	// Dir holds the log, the snapshots and the identity. It is created if it is missing.
	Dir string
	// Cluster is the cluster's identity. Once Dir has been used, it belongs to this cluster.
	Cluster string
	// Bootstrap are the masters that start a new cluster, including this one. The list must be the same on each of
	// them. It counts only while Dir has no state. Without it, a new replica waits until the leader adds it.
	Bootstrap []Server
	// Listener returns the connections that start with PreamblePrefix. Run closes it.
	Listener net.Listener
	// Credentials authenticate this master; nil if the cluster has no secret.
	Credentials *trust.Credentials
	// Archive receives the commands that were applied, and must run as long as the replica; nil if there is none.
	Archive *archive.Archive
	// Ended is called with each job that ends, as the job was just before, while the state is locked. Default: do nothing.
	Ended func(*state.Job)
	// Free removes about this many bytes of other files, and reports whether it has removed any. It is called when a write finds the disk
	// full and the reserve empty. Default: nothing is removed.
	Free func(bytes int64) bool
	// Log receives what happens. Default: nothing is logged.
	Log *slog.Logger
	// ElectionTimeout is how long a follower waits for a silent leader before it stands for election: between this time
	// and twice as long. A follower votes for no master before its own wait has ended, so a new leader takes about twice this
	// time. Default: 500 ms.
	ElectionTimeout time.Duration
	// WriteDeadline is how long the disk may take to read or write the log. After that Run fails, because a leader with
	// a hanging disk would block the cluster. Default: 10 s.
	WriteDeadline time.Duration

	reserve *reserve // set by withDefaults
}

// Server is a member of the cluster.
type Server struct {
	ID      string
	Address string
}

const (
	minElectionTimeout = 50 * time.Millisecond
	maxName            = 100 // bytes of an ID and of a cluster's identity
)

func (c Config) withDefaults() (Config, error) {
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, 500*time.Millisecond)
	c.WriteDeadline = cmp.Or(c.WriteDeadline, 10*time.Second)
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Ended == nil {
		c.Ended = func(*state.Job) {}
	}
	if c.Free == nil {
		c.Free = func(int64) bool { return false }
	}
	c.reserve = &reserve{dir: c.Dir, free: c.Free}
	errs := []error{validName("ID", c.ID), validName("cluster identity", c.Cluster)}
	if c.ElectionTimeout < minElectionTimeout {
		errs = append(errs, fmt.Errorf("the election timeout is %s: use %s or more", c.ElectionTimeout, minElectionTimeout))
	}
	return c, errors.Join(append(errs, c.checkBootstrap())...)
}

// checkBootstrap returns an error if a cluster can't start with this list of masters.
func (c Config) checkBootstrap() error {
	ids, addresses := make(map[string]bool), make(map[string]bool)
	for _, s := range c.Bootstrap {
		if err := validName("ID", s.ID); err != nil {
			return err
		}
		if s.Address == "" || ids[s.ID] || addresses[s.Address] {
			return fmt.Errorf("the first masters need an ID and an address each, all different: master %s at %q", s.ID, s.Address)
		}
		ids[s.ID], addresses[s.Address] = true, true
	}
	return nil
}

// validName accepts letters, digits, hyphens, dots and underscores, because names are part of the preamble's line and
// of logs.
func validName(what, name string) error {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
	if name == "" || len(name) > maxName || strings.Trim(name, letters) != "" {
		return fmt.Errorf("the replica's %s is %.*q: use 1 to %d letters, digits, hyphens, dots and underscores", what, maxName, name, maxName)
	}
	return nil
}
