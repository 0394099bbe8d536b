package tablewrites

import (
	"log/slog"
	"strings"
	"testing"

	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/local"
)

// refresh replaces the table with all input, and returns the warnings.
func (h *history) refresh(name string) string {
	var log strings.Builder
	config := local.Config{RunID: name}
	config.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	job := write(h.lake, jsonio.Read[struct{ N int64 }](newJob(), h.input), h.create, sink.Replace())
	h.outcome(h.run(job, config), "")
	return log.String()
}

func TestRefreshOfATableWithAPosition(t *testing.T) {
	for _, format := range []string{"delta", "iceberg"} {
		t.Run(format, func(t *testing.T) {
			h := newHistory(t, format)
			h.t = t
			h.ingest(2)
			h.arrive(1)
			if got := h.refresh(""); !strings.Contains(got, "repeat this command with --id") {
				t.Errorf("without a name, got the warnings %q", got)
			}
			if got := h.refresh("refresh"); got != "" {
				t.Errorf("with a name, got the warnings %q", got)
			}
			h.arrive(1)
			h.outcome(h.try(local.Config{}), "was part of the full load")
			h.outcome(h.try(local.Config{Adopt: true}), "")
			h.expectEachFileOnce()
		})
	}
}

func TestRefreshOfATableWithoutAPosition(t *testing.T) {
	h := newHistory(t, "delta")
	h.t = t
	h.arrive(1)
	for _, name := range []string{"", "refresh", ""} {
		if got := h.refresh(name); got != "" {
			t.Errorf("run %q got the warnings %q", name, got)
		}
	}
}
