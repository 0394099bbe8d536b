package master

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc/peer"

	"fletch/fault"
	"fletch/internal/base/auth/secretargs"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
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

// submit checks a request, replicates the job's files, and adds the job. It fails if the job's ID is taken.
func (l *leader) submit(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) (warnings []string, _ error) {
	if err := l.checkLogSpace(); err != nil {
		return nil, err
	}
	uploads := []string{r.GetPlugin(), r.GetProgram(), r.GetEnvironment().GetFiles()}
	uploads = slices.DeleteFunc(uploads, func(sum string) bool { return sum == "" })
	release := l.retention.hold(uploads...)
	defer release()

	c, err := l.submission(ctx, r, graph)
	user := (&state.Job{User: c.User}).Owner()
	if _, gone := errors.AsType[*api.NotFound](err); gone && l.uploadLimit(user) > 0 {
		// The error still wraps NotFound, so that the client uploads once more.
		err = fmt.Errorf("%w: it was probably removed because the uploads of user %s need more room", err, user)
		return nil, overLimit(user, l.uploadLimit(user), err)
	}
	if err != nil {
		return nil, err
	}
	unpin, err := l.charge(ctx, user, 0, uploadsOf(c.Code, c.Environment.Files)...)
	defer unpin()
	if err != nil {
		return nil, err
	}
	if warnings, err = l.addJob(ctx, c); err == nil {
		l.replenish(uploads)
	}
	return warnings, err
}

// submission returns the command for a request, without splits and plan, once a quorum of masters has the job's files.
func (l *leader) submission(ctx context.Context, r *api.SubmitRequest, graph *plan.Graph) (c state.Submit, err error) {
	c = state.Submit{
		ID:       r.GetId(),
		Graph:    graph,
		Args:     r.GetArgs(),
		User:     userOf(ctx, r.GetUser()),
		Code:     state.Code{Plugin: r.GetPlugin(), Program: r.GetProgram(), Protocol: api.Protocol},
		Settings: settingsOf(r.GetSettings()),
	}
	if err := graph.CheckQuarantine(c.Settings.MaxFailedRecords); err != nil {
		return c, fault.WithClass(fault.Permanent, err)
	}
	if _, err := c.Draft(); err != nil { // the limits apply to the real arguments
		return c, fault.WithClass(fault.Permanent, err)
	}
	c.Args = secretargs.Mask(c.Args)
	if c.Environment, err = l.environmentOf(ctx, r); err == nil {
		err = l.ensureOnQuorum(ctx, c.Code.Plugin)
	}
	if err == nil && c.Code.Program != "" {
		err = l.ensureOnQuorum(ctx, c.Code.Program)
	}
	if path, here := l.plugins.Path(c.Code.Plugin); here {
		l.platforms.read(c.Code.Plugin, path)
	}
	return c, err
}

func settingsOf(m *api.Settings) state.Settings {
	return state.Settings{
		Partitions:       int(m.GetPartitions()),
		MaxLineBytes:     m.GetMaxLineBytes(),
		MaxUser:          int(m.GetMaxUser()),
		Deadline:         time.Duration(m.GetDeadlineMillis()) * time.Millisecond,
		SingleAttempts:   m.GetSingleAttempts(),
		MaxFailedRecords: int(m.GetMaxFailedRecords()),
		MaxFailedShare:   m.GetMaxFailedShare(),
		Profile:          m.GetProfile(),
		Priority:         int(m.GetPriority()),
		LogLevel:         int(m.GetLogLevel()),
	}
}

// addJob passes a submission to the leader's event loop, and waits until it is in the log or refused.
func (l *leader) addJob(ctx context.Context, c state.Submit) ([]string, error) {
	result := make(chan error, 1)
	var warnings []string // set before the result is sent
	var withdraw func(time.Time)
	err := l.do(ctx, func() {
		if why := l.lead.WhyNoneCompatible(time.Now(), c.Code, &c.Environment); why != "" {
			result <- fault.WithClass(fault.Permanent, errors.New(why))
			return
		}
		withdraw = l.lead.Submit(time.Now(), c, func(found []string, err error) {
			warnings = found
			result <- err
		})
	})
	if err != nil {
		return nil, err
	}
	select {
	case err := <-result:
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
		l.work.Go(func() {
			for _, sum := range uploads {
				if err := l.ensureOnQuorum(l.ctx, sum); err != nil && l.ctx.Err() == nil {
					l.config.Log.Debug("an upload of a new job is not on a majority of the masters", "error", err)
				}
			}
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
	case j.Code.Plugin == r.GetPlugin() && slices.Equal(j.Args, secretargs.Mask(r.GetArgs())) && j.MadeOf(graph):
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
	if graph.Run == nil { // every step needs the settings of a run
		graph.Run = &plan.RunSpec{Lease: plan.DefaultLease}
	}
	graph.Earlier, graph.Run.Progress = nil, nil // only a list step says these
	return graph, planlog.New().Check(graph)
}

// nameOf returns the authenticated name of the user, or else the name that the client claims.
func nameOf(ctx context.Context, user string) string {
	if who := api.Caller(ctx); who.Role != trust.Anyone && who.Name != "" {
		return who.Name
	}
	const longest = 200 // bytes of what the client says
	return truncate.Prefix(user, longest)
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
