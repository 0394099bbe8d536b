package master

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc/peer"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/internal/trust"
	"fletch/master/state"
	"fletch/storage"
)

// Submit plans a job as far as its graph and inputs allow, and adds it. A client that got no answer sends the same
// request again. That succeeds if the job is known, whatever has happened to the job, its inputs and its outputs
// meanwhile.
func (s *clusterServer) Submit(ctx context.Context, r *api.SubmitRequest) (*api.SubmitReply, error) {
	graph, stages, err := stagesOf(r.GetGraph())
	if err != nil {
		return nil, err
	}
	if err = s.submit(ctx, r, graph, stages); err != nil {
		// The job may be known already, and the error may come from its own output.
		if known, why := s.isSubmitted(ctx, r, graph); known || why != nil {
			err = why
		}
	}
	reply := &api.SubmitReply{Id: r.GetId()}
	for _, warning := range storage.Warnings(graph) {
		reply.Warnings = append(reply.Warnings, api.Text(warning))
	}
	return reply, err
}

// submit adds a job. It does nothing if the same job is there.
func (s *clusterServer) submit(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph, stages []plan.Stage) error {
	l, err := s.leader()
	if err != nil {
		return err
	}
	code := state.Code{Plugin: r.GetPlugin(), Program: r.GetProgram()}
	if code.Protocol, err = l.protocolOf(ctx, r, graph); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	env, err := l.environmentOf(ctx, r)
	if err != nil {
		return err
	}
	if err := l.ensureOnQuorum(ctx, code.Plugin); err != nil {
		return err
	}
	lookups := (graph.Joins() || graph.HasOptional()) && graph.RowBytes
	outputs := slices.ContainsFunc(graph.Nodes, func(n plan.Node) bool { return n.Sink != nil && (n.Sink.Mode != plan.Create || n.Sink.Lists()) })
	omitEmpty := graph.OmitEmpty // all masters have to publish the same parts
	filters := false
	if code.Program != "" || lookups || outputs || omitEmpty {
		missing := l.negotiateFeatures(ctx)
		if code.Program != "" && missing.programs != "" {
			return fault.WithClass(fault.Permanent, fmt.Errorf("master %s runs a fletch before version 1.1, which can't run this job: upgrade all masters first", missing.programs))
		}
		if outputs && missing.outputModes != "" {
			return fault.WithClass(fault.Permanent, fmt.Errorf("master %s runs a fletch before version 1.3, which can't replace or extend an output, or write its files by size or into directories: upgrade all masters first", missing.outputModes))
		}
		lookups = lookups && missing.lookups == ""
		filters = lookups && missing.filters == ""
		omitEmpty = omitEmpty && missing.outputModes == ""
	}
	if code.Program != "" {
		if err := l.ensureOnQuorum(ctx, code.Program); err != nil {
			return err
		}
	}
	if path, here := l.plugins.Path(r.GetPlugin()); here {
		l.builds.read(r.GetPlugin(), path)
	}
	var incompatible string
	if err := l.do(ctx, func() { incompatible = l.lead.WhyNoneCompatible(time.Now(), code, &env) }); err != nil {
		return err
	}
	if incompatible != "" {
		return fault.WithClass(fault.Permanent, errors.New(incompatible))
	}
	found, err := l.inspect(ctx, r.GetGraph(), graph, stages)
	if err != nil {
		return err
	}
	found.graph.OmitEmpty = omitEmpty
	if !filters {
		dropFilters(found.graph)
	}
	settings := r.GetSettings()
	return l.apply(ctx, state.Submit{
		ID: r.GetId(), Graph: found.graph, Splits: found.splits, Code: code, Args: r.GetArgs(), User: userOf(ctx, r.GetUser()), At: time.Now(),
		Lookups: lookups, Environment: env,
		Settings: state.Settings{
			Partitions: int(settings.GetPartitions()), MaxLineBytes: settings.GetMaxLineBytes(), MaxUser: int(settings.GetMaxUser()),
			Deadline: time.Duration(settings.GetDeadlineMillis()) * time.Millisecond, SingleAttempts: settings.GetSingleAttempts(),
			MaxFailedRecords: int(settings.GetMaxFailedRecords()), Profile: settings.GetProfile(),
		},
	})
}

// protocolOf returns the version of the protocol that a job needs, or an error if its submitter or a master does not know it.
func (l *leader) protocolOf(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) (uint32, error) {
	said, needed := r.GetProtocol(), api.ProtocolFor(graph, r.GetEnvironment())
	switch {
	case said > api.Protocol:
		return 0, errors.New("this fletch is newer than the cluster's masters, which don't support all of the job: upgrade them first")
	case said > needed: // the job's program has asked for it, and the submitter has dropped what it did not know of the graph
		return 0, errors.New("the job makes calls, which this fletch does not support: submit it with version 1.8 or later")
	case needed == api.BaseProtocol:
		return said, nil
	}
	if old := l.negotiateFeatures(ctx).protocol; old != "" {
		return 0, fmt.Errorf("master %s runs a fletch before version 1.8, which can't run jobs with calls, variables, secrets or files: upgrade all masters first", old)
	}
	return needed, nil
}

// dropFilters removes what masters before version 1.8 would drop from a graph, so that all masters plan the same stages.
func dropFilters(g *plan.Graph) {
	for i := range g.Nodes {
		g.Nodes[i] = g.Nodes[i].WithoutOptional()
		g.Nodes[i].Filtered, g.Nodes[i].Reduces = nil, 0
	}
}

// ensureOnQuorum makes sure that a majority of the masters, including this one, has a plugin or program.
func (l *leader) ensureOnQuorum(ctx context.Context, sha256 string) error {
	if _, ok := l.file(sha256); !ok {
		if err := l.fetchPlugin(ctx, sha256); err != nil {
			return err
		}
	}
	return l.quorum(ctx, sha256, l.givePlugin)
}

// isSubmitted reports whether a job with this ID was submitted. It returns an error if that is a different job.
func (s *clusterServer) isSubmitted(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) (known bool, err error) {
	if _, err := s.confirmedLeader(ctx); err != nil {
		return false, err
	}
	var j *state.Job
	s.replica.Read(func(s *state.Machine) { j = s.Job(r.GetId()) })
	switch {
	case j == nil:
		return false, nil
	case j.Code.Plugin == r.GetPlugin() && slices.Equal(j.Args, r.GetArgs()) && j.MadeOf(graph):
		return true, nil
	default:
		return true, fault.WithClass(fault.Permanent, fmt.Errorf("job ID %s belongs to another job: choose another ID", r.GetId()))
	}
}

// stagesOf decodes a job's graph and cuts it into stages.
func stagesOf(m *api.Graph) (*plan.Graph, []plan.Stage, error) {
	graph, err := m.Plan()
	if err == nil {
		err = graph.Validate()
	}
	if err != nil {
		return nil, nil, fault.WithClass(fault.Permanent, err)
	}
	stages, err := plan.Stages(graph)
	return graph, stages, fault.WithClass(fault.Permanent, err)
}

// nameOf returns the authenticated name of the user, or else the name that the client claims.
func nameOf(ctx context.Context, user string) string {
	if who := api.Caller(ctx); who.Role != trust.Anyone && who.Name != "" {
		return who.Name
	}
	const longest = 200 // bytes of what the client says
	return user[:min(len(user), longest)]
}

// userOf names the user and the address that the user calls from.
func userOf(ctx context.Context, user string) string {
	user = nameOf(ctx, user)
	if p, ok := peer.FromContext(ctx); ok {
		host, _, err := net.SplitHostPort(p.Addr.String())
		if err != nil {
			host = p.Addr.String()
		}
		user += " from " + host
	}
	return user
}
