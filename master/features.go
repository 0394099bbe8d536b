package master

import (
	"context"

	"fletch/api"
)

// missingFeatures names, for each feature, a master that lacks it; "" if all have it. A master that lacks a feature would stop at the
// command that uses it, or would fail the job when it publishes.
type missingFeatures struct {
	programs    string // jobs that bring their program, since version 1.1
	lookups     string // the command submit_with_lookups, since 1.2
	outputModes string // outputs that are not plain new directories, since 1.3
	tokens      string // since 1.4
	filters     string // the command submit_with_filters, since 1.8
	protocol    string // jobs of api.Protocol, since 1.8
}

// negotiateFeatures asks the other masters what they support. One that does not answer counts as up to date: its failure must neither
// stop jobs nor change the parts of their outputs.
func (m *Master) negotiateFeatures(ctx context.Context) (missing missingFeatures) {
	for _, address := range m.others() {
		reply, err := m.featuresOf(ctx, address)
		if err != nil {
			continue
		}
		for feature, has := range map[*string]bool{
			&missing.programs: reply.GetProtocol() > 0, &missing.lookups: reply.GetLookups(), &missing.outputModes: reply.GetOutputs(), &missing.tokens: reply.GetTokens(),
			&missing.filters: reply.GetFilters(), &missing.protocol: reply.GetProtocol() >= api.Protocol,
		} {
			if !has {
				*feature = reply.GetId() + " at " + address
			}
		}
	}
	return missing
}

// featuresOf pings another master. A master that has all features is asked only once.
func (m *Master) featuresOf(ctx context.Context, address string) (*api.PingReply, error) {
	if reply, known := m.upToDate.Load(address); known {
		return reply.(*api.PingReply), nil
	}
	peer, err := m.peers.cluster(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, m.pingTimeout)
	defer cancel()
	reply, err := peer.Ping(ctx, &api.PingRequest{})
	if err == nil && reply.GetProtocol() >= api.Protocol && reply.GetLookups() && reply.GetOutputs() && reply.GetTokens() && reply.GetFilters() {
		m.upToDate.Store(address, reply)
	}
	return reply, err
}
