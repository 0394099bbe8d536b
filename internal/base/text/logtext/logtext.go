// Package logtext turns records of log/slog into lines of text.
package logtext

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"time"
)

// Handler is a slog.Handler that passes on each record as its message, followed by its attributes as slog writes them. It leaves out levels below
// slog.LevelInfo, as slog's own handlers do.
type Handler struct {
	take func(at time.Time, level slog.Level, text string)
	// with are the attributes and groups that the logger was given, in their order.
	with []func(slog.Handler) slog.Handler
}

// New returns a handler that calls take. Several goroutines may call it at the same time.
func New(take func(at time.Time, level slog.Level, text string)) *Handler {
	return &Handler{take: take}
}

// Enabled implements slog.Handler.
func (h *Handler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

// Handle builds the record's text. It holds no lock, because attributes may run user code.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	var attributes bytes.Buffer
	var text slog.Handler = slog.NewTextHandler(&attributes, &slog.HandlerOptions{ReplaceAttr: withoutHead})
	for _, with := range h.with {
		text = with(text)
	}
	if err := text.Handle(ctx, r); err != nil {
		return err
	}
	h.take(r.Time, r.Level, strings.TrimSpace(r.Message+" "+attributes.String()))
	return nil
}

// withoutHead drops the attributes that take gets as separate arguments.
func withoutHead(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && (a.Key == slog.TimeKey || a.Key == slog.LevelKey || a.Key == slog.MessageKey) {
		return slog.Attr{}
	}
	return a
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.derive(func(text slog.Handler) slog.Handler { return text.WithAttrs(attrs) })
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	return h.derive(func(text slog.Handler) slog.Handler { return text.WithGroup(name) })
}

func (h *Handler) derive(with func(slog.Handler) slog.Handler) slog.Handler {
	return &Handler{take: h.take, with: append(h.with[:len(h.with):len(h.with)], with)}
}
