package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/serve"
)

// Worker is the agent of one machine.
type Worker struct {
	config           Config
	id               string
	dir              *directory
	incarnation      string
	listener         net.Listener
	metricsListener  net.Listener // of Config.Metrics; nil if there is none
	address          string       // where others reach it
	spawner          *spawner
	plugins          *plugins.Store // and programs
	archives         *plugins.Store // of the files that jobs ship
	logs             *logs
	profiles         *logs // a second log for each job that is profiled
	outputs          *outputs
	usage            usage
	shutdownWithin   chan time.Duration // the argument of Shutdown; capacity 1, never closed
	hidden           []string           // the paths that jobs must not see; nil if jobs are unconfined
	unconfinedReason string             // why jobs run without a sandbox; empty if they have one
	landlock         int                // the version of Landlock if that is their sandbox, and otherwise zero
	groups           *confine.Groups    // with the limits of executors; nil if there are none
}

// New opens the data directory and listens. It starts nothing. Run must be called once.
func New(config Config) (*Worker, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	dir, err := openDirectory(config.Dir, config.ID, config.Cluster)
	if err != nil {
		return nil, err
	}
	w := &Worker{config: config, id: dir.identity.ID, dir: dir, spawner: newSpawner(), shutdownWithin: make(chan time.Duration, 1)}
	if err := w.prepare(); err != nil {
		return nil, errors.Join(err, dir.close())
	}
	return w, nil
}

func (w *Worker) prepare() (err error) {
	if err := w.confine(); err != nil {
		return err
	}
	if w.plugins, err = plugins.NewCache(w.dir.plugins()); err != nil {
		return err
	}
	if w.archives, err = plugins.NewCache(w.dir.archives()); err != nil {
		return err
	}
	if w.logs, err = openLogs(w.dir.logs()); err != nil {
		return fmt.Errorf("open the jobs' logs: %w", err)
	}
	if w.profiles, err = openLogs(w.dir.profiles()); err != nil {
		return fmt.Errorf("open the jobs' profiles: %w", err)
	}
	if w.outputs, err = newOutputs(w.config.blockBytes()); err != nil {
		return err
	}
	if w.listener, err = w.listen(); err != nil {
		return err
	}
	w.address = cmp.Or(w.config.Advertise, w.listener.Addr().String())
	if host, _, err := net.SplitHostPort(w.address); err != nil || net.ParseIP(host).IsUnspecified() {
		return errors.Join(fmt.Errorf("other machines can't reach this worker at %s: set --advertise", w.address), w.listener.Close())
	}
	w.incarnation = lowerText()
	switch state := w.dir.restart; {
	case state == nil:
	case state.Address == w.address:
		w.incarnation = state.Incarnation
	default:
		w.dir.restartErr = fmt.Errorf("its address was %s, which others know, and is %s now", state.Address, w.address)
		if err := w.dir.forget(); err != nil {
			return errors.Join(err, w.listener.Close())
		}
	}
	if w.dir.restartErr != nil {
		w.config.Log.Warn("can't use the outputs of the previous process, so its work is done again", "reason", w.dir.restartErr)
	}
	if w.config.Metrics != "" {
		if w.metricsListener, err = serve.Listen(w.config.Metrics, true); err != nil {
			return errors.Join(err, w.listener.Close())
		}
	}
	return nil
}

// listen listens on the configured address. If that has no fixed port, it uses the port of the previous process, unless
// the port is taken.
func (w *Worker) listen() (net.Listener, error) {
	if host, port, err := net.SplitHostPort(w.config.Listen); err == nil && port == "0" && w.dir.restart != nil {
		_, port, _ = net.SplitHostPort(w.dir.restart.Listen) //nolint:errcheck // a listener had that address
		if l, err := serve.Listen(net.JoinHostPort(host, port), w.config.Insecure || w.config.Credentials != nil); err == nil {
			return l, nil
		}
	}
	return serve.Listen(w.config.Listen, w.config.Insecure || w.config.Credentials != nil)
}

// Address returns the address of the worker's HTTP server, as others reach it.
func (w *Worker) Address() string { return w.address }

// ID returns the worker's name in its cluster.
func (w *Worker) ID() string { return w.id }

// Run serves until ctx ends or the worker has left its cluster, and then returns nil. It returns an error if the worker
// can't continue. Everything that it has started has ended when it returns.
func (w *Worker) Run(ctx context.Context) error {
	// The thread that starts executors outlives them, because the kernel kills them with it.
	stopSpawner := backoff.Go(context.WithoutCancel(ctx), w.spawner.run)

	g, ctx := errgroup.WithContext(ctx)
	a := newAgent(ctx, w, g)
	if w.config.started != nil {
		w.config.started(a)
	}
	g.Go(a.loop)
	g.Go(func() error {
		_, _ = plugins.ThisSum() //nolint:errcheck // the first job needs it; without it, the job's program is fetched
		return nil
	})
	g.Go(func() error { return a.link.run(ctx) })
	if w.metricsListener != nil {
		g.Go(func() error {
			return serve.HTTP(ctx, serve.LimitUnauthenticated(w.metricsListener), serve.Health(a.isLive, a.isReady, serve.Open, a.metrics.registry))
		})
	}
	g.Go(func() error {
		select { // before that, readers would be told that outputs are gone
		case <-a.ready:
		case <-ctx.Done():
		}
		// Workers serve only HTTP.
		mux := serve.NewMux(w.listener, w.config.Credentials)
		g.Go(func() error { return mux.Run(ctx) })
		if err := errors.Join(mux.GRPC().Close(), mux.UnauthenticatedGRPC().Close(), mux.Raft().Close()); err != nil {
			return err
		}
		return serve.HTTP(ctx, mux.HTTP(), a.handler())
	})
	err := g.Wait()
	if errors.Is(err, errLeft) {
		err = nil
	}
	stopSpawner()
	return errors.Join(err, a.close(), w.groups.Close(), w.dir.close())
}
