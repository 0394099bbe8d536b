package logtext

import (
	"encoding/json"
	"errors"
	"log/slog"
	"testing"
	"testing/slogtest"
	"time"
)

func TestConformance(t *testing.T) {
	var last Record
	newHandler := func(*testing.T) slog.Handler { return New(slog.LevelInfo, func(r Record) { last = r }) }
	slogtest.Run(t, newHandler, func(t *testing.T) map[string]any {
		fields := map[string]any{slog.LevelKey: last.Level, slog.MessageKey: last.Message}
		if !last.Time.IsZero() {
			fields[slog.TimeKey] = last.Time
		}
		if last.Attrs != "" {
			if err := json.Unmarshal([]byte(last.Attrs), &fields); err != nil {
				t.Fatal(err)
			}
		}
		return fields
	})
}

func TestRecord(t *testing.T) {
	var records []Record
	log := slog.New(New(slog.LevelDebug, func(r Record) { records = append(records, r) }))
	log.Log(t.Context(), slog.LevelDebug-1, "too low")
	log.Debug("bare")
	log.With("level", 4).WithGroup("g").Warn("a b", "msg", errors.New("c d"), "took", time.Second, "list", []int{1, 2})
	want := []Record{
		{Level: slog.LevelDebug, Message: "bare", Text: "bare"},
		{
			Level: slog.LevelWarn, Message: "a b", Text: `a b level=4 g.msg="c d" g.took=1s g.list="[1 2]"`,
			Attrs: `{"level":4,"g":{"msg":"c d","took":1000000000,"list":[1,2]}}`,
		},
	}
	if len(records) != len(want) {
		t.Fatalf("the records are %+v", records)
	}
	for i, r := range records {
		r.Time = time.Time{}
		if r != want[i] {
			t.Errorf("the record is %+v, want %+v", r, want[i])
		}
	}
}

func TestParseLevel(t *testing.T) {
	for text, want := range map[string]slog.Level{"debug": slog.LevelDebug, "WARN": slog.LevelWarn, "debug-4": -8} {
		if level, err := ParseLevel(text); level != want || err != nil {
			t.Errorf("%s is %v: %v", text, level, err)
		}
	}
	for _, text := range []string{"", "loud", "info+4294967296"} {
		if level, err := ParseLevel(text); err == nil {
			t.Errorf("%q is accepted as %v", text, level)
		}
	}
}
