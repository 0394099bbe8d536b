package master

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/coord/backoff"
	"fletch/master/state"
)

// The versions of a cluster. A leader uses only what the cluster's version allows, because an older master would stop at it: see
// docs/format/raft.md.
const (
	minVersion    = 1 // releases 1.4 to 1.7
	latestVersion = 5
)

// versionOf returns the version that a master supports.
func versionOf(reply *api.PingReply) uint32 {
	if reply.GetTokens() {
		return max(reply.GetVersion(), minVersion)
	}
	return 0
}

// clusterVersion is the version that all masters support.
type clusterVersion struct {
	number uint32
	oldest string // a master that keeps it from rising
}

// require returns an error unless the cluster has a version that something needs.
func (v clusterVersion) require(number uint32, what string) error {
	if v.number >= number {
		return nil
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("%s need version %d of the cluster, but %s: upgrade and start all masters first", what, number, v.oldest))
}

// lowestVersion returns the version that this master and the others support.
// One without a reply counts with the assumed version.
func lowestVersion(assumed uint32, others map[string]*api.PingReply) clusterVersion {
	v := clusterVersion{number: latestVersion}
	for _, address := range slices.Sorted(maps.Keys(others)) {
		number, why := max(assumed, minVersion), "has not answered yet"
		if reply := others[address]; reply != nil {
			number, why = versionOf(reply), "runs an earlier fletch"
		}
		if number < v.number {
			v = clusterVersion{number, "the master at " + address + " " + why}
		}
	}
	return v
}

// version returns the cluster's version, and raises it if all masters have a later one.
func (l *leader) version(ctx context.Context) clusterVersion {
	if l.upToDate.Load() {
		return clusterVersion{number: latestVersion}
	}
	var stored, assumed uint32
	l.Read(func(s *state.Machine) {
		stored = s.Version()
		assumed = stored
		if stored == 0 && !s.HasJobs() { // a new cluster must accept jobs even if one of its masters has never started
			assumed = latestVersion
		}
	})
	others := map[string]*api.PingReply{}
	for _, address := range l.others() {
		asking, cancel := context.WithTimeout(ctx, l.pingTimeout)
		others[address] = l.ping(asking, address)
		cancel()
	}
	v := lowestVersion(assumed, others)
	if v.number <= max(stored, minVersion) || l.apply(ctx, state.Raise{Version: v.number}) == nil {
		l.upToDate.Store(v.number == latestVersion)
	}
	return v
}

// raiseVersion raises the version as soon as it can, so that a master may fail afterwards.
func (l *leader) raiseVersion() error {
	pauses := backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	for l.version(l.ctx); !l.upToDate.Load() && pauses.Wait(l.ctx) == nil; {
		l.version(l.ctx)
	}
	return nil
}
