package connector_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// picky is a sink that refuses the rows 700 and 2900.
func (d *table) picky() connector.Sink[row, string] {
	check := func(r row) error {
		if r.N == 700 || r.N == 2900 {
			return errors.New("an unlucky number")
		}
		return nil
	}
	sink := d.sink()
	write := sink.Write
	sink.Check = func(context.Context) (func(row) error, error) { return check, nil }
	sink.Write = func(ctx context.Context, id, attempt string, records iter.Seq[row]) (string, error) {
		var rows []row
		for r := range records {
			if err := check(r); err != nil {
				return "", connector.Permanent(fmt.Errorf("%w: %w", connector.ErrBadRecord, err))
			}
			rows = append(rows, r)
		}
		return write(ctx, id, attempt, slices.Values(rows))
	}
	return sink
}

func TestBadRecords(t *testing.T) {
	run := func(most int) (d *table, out string, err error) {
		d, out = &table{}, filepath.Join(t.TempDir(), "out")
		job := engine.NewJob("picky")
		rows := connector.Read(job, numbers(3000, 1))
		connector.Write(rows, d.picky())
		textio.Write(engine.Map(rows, func(r row) string { return r.Text }), out)
		_, err = local.Run(t.Context(), job, local.Config{MaxFailedRecords: most})
		return d, out, err
	}
	for most := range 2 {
		if d, _, err := run(most); err == nil || !strings.Contains(err.Error(), `{"N":700,`) || !strings.Contains(err.Error(), "unlucky") || d.rows != nil {
			t.Errorf("with a limit of %d: %d rows and %v, want an error that names the record", most, len(d.rows), err)
		}
	}
	d, out, err := run(2)
	if err != nil || len(d.rows) != 2998 {
		t.Fatalf("%d rows, %v", len(d.rows), err)
	}
	if lines, err := os.ReadFile(filepath.Join(out, "_quarantine.jsonl")); err != nil || strings.Count(string(lines), "an unlucky number") != 2 {
		t.Errorf("the quarantine has %s, %v", lines, err)
	}
}

func TestWarn(t *testing.T) {
	source := numbers(10, 2)
	source.Read = func(ctx context.Context, _ span, _ func(row) error) error {
		connector.Warn(ctx, "rows are hidden")
		return nil
	}
	job := engine.NewJob("warn")
	connector.Write(connector.Read(job, source), new(table).sink())
	if result, err := local.Run(t.Context(), job, local.Config{}); err != nil || !slices.Equal(result.Warnings, []string{"rows are hidden"}) {
		t.Errorf("got %q, %v", result.Warnings, err)
	}
}
