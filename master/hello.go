package master

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// Limits for what a worker may report about itself.
const (
	maxSlots       = 4096
	maxReported    = 100_000 // attempts, and as many jobs; a worker has a few of each for a slot
	maxVersionText = 300     // bytes of its version, build and platform
)

// checkHello refuses a worker that belongs to another cluster or reports impossible values. Its state.Register is
// checked again when it is applied.
func checkHello(h *api.Hello, cluster string) error {
	labels, err := plan.ParseLabels(strings.Join(h.GetLabels(), ","))
	switch {
	case h.GetCluster() != "" && h.GetCluster() != cluster:
		return fmt.Errorf("worker %.100q belongs to cluster %.100q, but this is %s: give it an empty directory, or the addresses of its own masters",
			h.GetId(), h.GetCluster(), cluster)
	case h.GetSlots() < 1 || h.GetSlots() > maxSlots:
		return fmt.Errorf("worker %.100q has %d slots: set 1 to %d", h.GetId(), h.GetSlots(), maxSlots)
	case !validAddress(h.GetAddress()):
		return fmt.Errorf("worker %.100q has the address %.100q: set --advertise to host:port", h.GetId(), h.GetAddress())
	case len(h.GetRunning()) > maxReported || len(h.GetJobs()) > maxReported:
		return fmt.Errorf("worker %.100q reports %d attempts and %d jobs: the limit is %d", h.GetId(), len(h.GetRunning()), len(h.GetJobs()), maxReported)
	case err != nil || !slices.Equal(labels, h.GetLabels()) || h.GetDedicated() && len(labels) == 0:
		return fmt.Errorf("worker %.100q has invalid labels, or is dedicated and has none: correct --labels", h.GetId())
	case h.GetMemoryBytes() < 0:
		return fmt.Errorf("worker %.100q has %d bytes of memory: correct --memory", h.GetId(), h.GetMemoryBytes())
	case len(h.GetVersion()+h.GetBuild()+h.GetPlatform()) > maxVersionText:
		return fmt.Errorf("worker %.100q describes its version in more than %d bytes", h.GetId(), maxVersionText)
	}
	return nil
}

// validAddress accepts a host and a port that others can dial, without characters that have a meaning in a URL.
func validAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || strings.ContainsAny(host, "/?#@ \t\r\n\\") {
		return false
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}
