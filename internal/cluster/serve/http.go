package serve

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"
)

// Limits for a request. The time for a reply has no limit here, because it may be large and the network slow. A handler
// sets its own limit.
const (
	maxHeaderBytes = 256 << 10 // including the URL
	headerTime     = 5 * time.Second
	requestTime    = 30 * time.Second
	idleTime       = 2 * time.Minute // between two requests on a connection
	shutdownTime   = 3 * time.Second // for running replies
)

// HTTP serves HTTP/1 on l until ctx ends or the listener fails. Then it gives running replies a few seconds, and closes
// the rest. It closes l. The end of ctx is not an error. A request's context ends with ctx, and HTTP does not wait for
// a handler that ignores this.
func HTTP(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{
		Handler:           handler,
		MaxHeaderBytes:    maxHeaderBytes,
		ReadHeaderTimeout: headerTime,
		ReadTimeout:       requestTime,
		IdleTimeout:       idleTime,
		ErrorLog:          slog.NewLogLogger(slog.Default().Handler(), slog.LevelWarn),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext:       withPeer,
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) && !muxEnded(l, err) {
			return err
		}
		return nil
	})
	g.Go(func() error {
		<-ctx.Done()
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTime)
		defer cancel()
		if server.Shutdown(last) != nil {
			return server.Close()
		}
		return nil
	})
	return g.Wait()
}
