package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/diag/failpoint"
)

// logSettings say how a daemon logs to standard error.
type logSettings struct{ format, level string }

func (s *logSettings) settings() []config.Setting {
	return []config.Setting{
		{Name: "log-format", Usage: "log as `FORMAT`: text or json (default: text)", Value: config.Choice(&s.format, "text", "json")},
		{Name: "log-level", Usage: "log messages of `LEVEL` and above: debug, info, warn or error (default: info)", Value: config.Choice(&s.level, "debug", "info", "warn", "error")},
	}
}

func (s *logSettings) logger(w io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{}
	var level slog.Level
	if err := level.UnmarshalText([]byte(s.level)); err == nil {
		options.Level = level
	}
	if s.format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// stopTimeout is how long a daemon may take to end after a signal.
const stopTimeout = 10 * time.Second

// errStopTimeout means that a daemon did not end after a signal.
var errStopTimeout = fmt.Errorf("the process did not end within %v after the signal", stopTimeout)

// serve runs a daemon until a signal stops it. If shutdown is not nil, the first SIGTERM calls it instead. After
// stopTimeout, serve returns even if run has not ended.
func serve(c *cli.Context, log *slog.Logger, run func(context.Context) error, shutdown func()) error {
	if on, err := failpoint.Open(); err != nil {
		return err
	} else if on {
		log.Warn("failpoints are enabled, so tests can crash this process: unset " + failpoint.Variable + " unless this is a test")
	}
	ctx, stop := interruptibleWithShutdown(c, shutdown)
	defer stop()
	done := make(chan error, 1) // receives the result of run
	go func() { done <- run(ctx) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	log.Info("ending", "cause", context.Cause(ctx))
	select {
	case err := <-done:
		if errors.Is(err, context.Canceled) || errors.Is(err, errInterrupted) {
			return nil
		}
		return err
	case <-time.After(stopTimeout):
		return errStopTimeout
	}
}
