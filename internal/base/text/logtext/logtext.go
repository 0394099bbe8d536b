// Package logtext turns records of log/slog into text that can be stored and sent.
package logtext

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"
)

// Record is a slog.Record with the attributes and groups of its logger.
type Record struct {
	Time    time.Time
	Level   slog.Level
	Message string
	// Text is the message, followed by the attributes as slog.TextHandler writes them.
	Text string
	// Attrs is a JSON object with the attributes as slog.JSONHandler writes them. It is empty if there are none.
	Attrs string
}

// Handler is a slog.Handler that passes on Records.
type Handler struct {
	level slog.Level
	take  func(Record)
	// with are the attributes and groups that the logger was given, in their order.
	with []func(slog.Handler) slog.Handler
}

// New returns a handler that calls take with the records of a level and above. Several goroutines may call it at the
// same time.
func New(level slog.Level, take func(Record)) *Handler {
	return &Handler{level: level, take: take}
}

// Enabled implements slog.Handler.
func (h *Handler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }

// What slog's handlers write before the attributes of a record that has no time, level and message. Removing these by
// their keys would also remove the user's attributes with the same keys.
const (
	textHead = `level=INFO msg=""`
	jsonHead = `{"level":"INFO","msg":""`
)

// Handle encodes a record. It holds no lock, because attributes may run user code.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	out := Record{Time: r.Time, Level: r.Level, Message: r.Message}
	var bare slog.Record
	r.Attrs(func(a slog.Attr) bool {
		bare.AddAttrs(a)
		return true
	})
	var text, object bytes.Buffer
	asJSON := slog.NewJSONHandler(&object, &slog.HandlerOptions{ReplaceAttr: KeepStringers})
	both := slog.Handler(slog.NewMultiHandler(slog.NewTextHandler(&text, nil), asJSON))
	for _, with := range h.with {
		both = with(both)
	}
	if err := both.Handle(ctx, bare); err != nil {
		return err
	}
	out.Text = strings.TrimSpace(r.Message + strings.TrimPrefix(text.String(), textHead))
	if members, ok := strings.CutPrefix(object.String(), jsonHead+","); ok {
		out.Attrs = "{" + strings.TrimSuffix(members, "\n")
	}
	h.take(out)
	return nil
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.derive(func(inner slog.Handler) slog.Handler { return inner.WithAttrs(attrs) })
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	return h.derive(func(inner slog.Handler) slog.Handler { return inner.WithGroup(name) })
}

func (h *Handler) derive(with func(slog.Handler) slog.Handler) slog.Handler {
	return &Handler{level: h.level, take: h.take, with: append(slices.Clip(h.with), with)}
}

// ParseLevel parses the value of a flag. Like slog, it accepts an offset, as in debug-4.
func ParseLevel(text string) (slog.Level, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(text)); err != nil || level < math.MinInt8 || level > math.MaxInt8 {
		return 0, errors.New("want debug, info, warn or error")
	}
	return level, nil
}
