package master

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/peer"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/auth/trust"
	"fletch/internal/control/planlog"
	"fletch/internal/plan"
	"fletch/master/state"
)

// Submit adds a job, once a worker has listed its inputs. A client that got no answer sends the same request again. That succeeds if the job is
// known, whatever has happened to the job, its inputs and its outputs meanwhile.
func (s *clusterServer) Submit(ctx context.Context, r *api.SubmitRequest) (*api.SubmitReply, error) {
	graph, err := graphOf(r.GetGraph())
	if err != nil {
		return nil, err
	}
	reply := &api.SubmitReply{Id: r.GetId()}
	l, err := s.leader()
	if err == nil {
		reply.Warnings, err = l.submit(ctx, r, graph)
	}
	if err != nil {
		if known, why := s.isSubmitted(ctx, r, graph); known || why != nil {
			err = why
		}
	}
	return reply, err
}

// submit adds a job. It fails if one with its ID is there.
func (l *leader) submit(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) ([]string, error) {
	if err := l.checkLogSpace(); err != nil {
		return nil, err
	}
	uploads := slices.DeleteFunc([]string{r.GetPlugin(), r.GetProgram(), r.GetEnvironment().GetFiles()}, func(sum string) bool { return sum == "" })
	defer l.retention.hold(uploads...)()
	c, err := l.submission(ctx, r, graph, l.version(ctx))
	user := (&state.Job{User: c.User}).Owner()
	if _, gone := errors.AsType[*api.NotFound](err); gone && l.uploadLimit(user) > 0 { // still NotFound, so that the client uploads once more
		err = overLimit(user, l.uploadLimit(user), fmt.Errorf("%w: it was probably removed because the uploads of user %s need more room", err, user))
	} else if err == nil {
		var unpin func()
		unpin, err = l.charge(ctx, user, 0, uploadsOf(c.Code, c.Environment.Files)...)
		defer unpin()
	}
	if err != nil {
		return nil, err
	}
	result := make(chan error, 1)
	var warnings []string // set before the result is sent
	var withdraw func(time.Time)
	err = l.do(ctx, func() {
		if why := l.lead.WhyNoneCompatible(time.Now(), c.Code, &c.Environment); why != "" {
			result <- fault.WithClass(fault.Permanent, errors.New(why))
			return
		}
		withdraw = l.lead.Submit(time.Now(), c, func(found []string, err error) { warnings = found; result <- err })
	})
	if err != nil {
		return nil, err
	}
	select {
	case err := <-result:
		if err == nil {
			l.replenish(uploads)
		}
		return warnings, err
	case <-l.ctx.Done():
		return nil, l.notLeader()
	case <-ctx.Done():
		if withdraw != nil {
			l.post(func() { withdraw(time.Now()) })
		}
		return nil, context.Cause(ctx)
	}
}

// submission checks a request, makes sure that a quorum of masters has the job's files, and returns the command without its splits and its plan.
func (l *leader) submission(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph, version clusterVersion) (c state.Submit, err error) {
	settings := r.GetSettings()
	c = state.Submit{
		ID: r.GetId(), Graph: graph, Args: r.GetArgs(), User: userOf(ctx, r.GetUser()), Unlisted: version.number >= 2,
		Code: state.Code{Plugin: r.GetPlugin(), Program: r.GetProgram()},
		Settings: state.Settings{
			Partitions: int(settings.GetPartitions()), MaxLineBytes: settings.GetMaxLineBytes(), MaxUser: int(settings.GetMaxUser()),
			Deadline: time.Duration(settings.GetDeadlineMillis()) * time.Millisecond, SingleAttempts: settings.GetSingleAttempts(),
			MaxFailedRecords: int(settings.GetMaxFailedRecords()), Profile: settings.GetProfile(), Priority: int(settings.GetPriority()),
			MaxFailedShare: settings.GetMaxFailedShare(),
		},
	}
	if c.Code.Protocol, err = protocolOf(r, graph, version); err != nil {
		return c, fault.WithClass(fault.Permanent, err)
	}
	if c.Settings.MaxFailedRecords > plan.MaxInlineRecords || c.Settings.MaxFailedShare != 0 {
		const jobs = "jobs whose --max-failed-records is a share or exceeds 10000"
		if graph.PlanVersion == 0 {
			return c, fault.WithClass(fault.Permanent, errors.New(jobs+" must be built with version 1.9 or later: build it again, or give a lower number"))
		}
		if err := version.require(3, jobs); err != nil {
			return c, err
		}
	}
	if version.number < 4 { // an older master does not know plan.TaskRule.Exact and FewRuns
		graph.PlanVersion = min(graph.PlanVersion, 1)
	}
	if version.number < 3 {
		if err := makeLegacy(&c, version); err != nil {
			return c, err
		}
	}
	if err := graph.CheckQuarantine(c.Settings.MaxFailedRecords); err != nil {
		return c, fault.WithClass(fault.Permanent, err)
	}
	if c.Environment, err = l.environmentOf(ctx, r); err == nil {
		err = l.ensureOnQuorum(ctx, c.Code.Plugin)
	}
	if err == nil && c.Code.Program != "" {
		err = l.ensureOnQuorum(ctx, c.Code.Program)
	}
	if path, here := l.plugins.Path(c.Code.Plugin); here {
		l.builds.read(c.Code.Plugin, path)
	}
	return c, err
}

// protocolOf returns the version of the protocol that a job needs, or an error if its submitter or a master does not know it.
func protocolOf(r *api.SubmitRequest, graph *plan.Graph, version clusterVersion) (uint32, error) {
	said, needed := r.GetProtocol(), api.ProtocolFor(graph, r.GetEnvironment())
	switch {
	case said > api.Protocol:
		return 0, errors.New("this fletch is newer than the cluster's masters, which don't support all of the job: upgrade them first")
	case max(said, needed) == api.RunProtocol && graph.Run == nil:
		return 0, errors.New("the job uses RunOn or keeps a position in a way that this fletch does not support: build and submit it with version 1.9 or later")
	case needed == api.RepairProtocol:
		return needed, version.require(4, "jobs with --redo or --rebuild")
	case needed == api.RunProtocol:
		return needed, version.require(3, "jobs with --id, with RunOn, with limits of new files, or with a position and connectors or several outputs")
	case said > needed: // the job's program has asked for it, and the submitter has dropped what it did not know of the graph
		return 0, errors.New("the job has calls, connectors, checkpoints or loops, which this fletch does not support: submit it with version 1.8 or later")
	case needed == api.BaseProtocol:
		return said, version.require(minVersion, "jobs")
	}
	return needed, version.require(2, "jobs with connectors, calls, checkpoints, loops, variables, secrets or files")
}

// ensureOnQuorum makes sure that a majority of the masters, including this one, has a plugin or program.
func (l *leader) ensureOnQuorum(ctx context.Context, sha256 string) error {
	if _, ok := l.file(sha256); !ok {
		if err := l.fetchPlugin(ctx, sha256); err != nil {
			return err
		}
	}
	if l.tryQuorum(ctx, sha256, l.hasPlugin) == nil { // then a slow master that is still receiving it gets no second copy
		return nil
	}
	return l.quorum(ctx, sha256, l.givePlugin)
}

// replenish makes sure again, in the background, that a quorum has the uploads of a new job. Only the leader has held them while the job's inputs
// were listed, so masters that are short of space may have removed theirs.
func (l *leader) replenish(uploads []string) {
	l.post(func() {
		l.work.Go(func() error {
			for _, sum := range uploads {
				if err := l.ensureOnQuorum(l.ctx, sum); err != nil && l.ctx.Err() == nil {
					l.config.Log.Debug("an upload of a new job is not on a majority of the masters", "error", err)
				}
			}
			return nil
		})
	})
}

// isSubmitted reports whether a job with this ID was submitted. It returns an error if that is a different job.
func (s *clusterServer) isSubmitted(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) (known bool, err error) {
	if _, err := s.confirmedLeader(ctx); err != nil {
		return false, err
	}
	j := s.replica.Job(r.GetId())
	switch {
	case j == nil:
		return false, nil
	case j.Code.Plugin == r.GetPlugin() && slices.Equal(j.Args, r.GetArgs()) && j.MadeOf(graph):
		return true, nil
	default:
		return true, fault.WithClass(fault.Permanent, fmt.Errorf("job ID %s belongs to another job: choose another ID", r.GetId()))
	}
}

// graphOf decodes and checks a job's graph.
func graphOf(m *api.Graph) (*plan.Graph, error) {
	graph, err := m.Plan()
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	if graph.Earlier = nil; graph.Run != nil { // only a list step says these
		graph.Run.Progress = nil
	}
	return graph, planlog.New().Check(graph)
}

// nameOf returns the authenticated name of the user, or else the name that the client claims.
func nameOf(ctx context.Context, user string) string {
	if who := api.Caller(ctx); who.Role != trust.Anyone && who.Name != "" {
		return who.Name
	}
	const longest = 200 // bytes of what the client says
	return strings.ToValidUTF8(user[:min(len(user), longest)], "")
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
