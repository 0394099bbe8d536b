package format_test

import (
	"bytes"
	"log/slog"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

type plainNames struct {
	V    int
	User struct{ ID engine.Optional[int] }
	Word engine.Optional[string]
}

type namesWithOptions struct {
	V    int `fletch:"v,omitempty"`
	User struct {
		ID engine.Optional[int] `fletch:"ID,string"`
	} `fletch:"User,omitzero"`
	Word engine.Optional[string] `fletch:"Word,omitempty"`
}

// A tag with the options of encoding/json names a column as it is, and without them if the input lacks that one.
func TestTagsWithOptions(t *testing.T) {
	plain, want := plainNames{V: 1, Word: engine.Some("NULL")}, namesWithOptions{V: 1, Word: engine.Some("NULL")}
	plain.User.ID, want.User.ID = engine.Some(2), engine.Some(2)
	for _, format := range []string{"csv", "parquet", "arrow"} {
		t.Run(format, func(t *testing.T) {
			dir := write(t, format, []plainNames{plain})
			expect(t, read[namesWithOptions](dir), want)
			expect(t, read[namesWithOptions](write(t, format, []plainNames{plain}, sink.By("V", "Word"))), want)

			in, log := read[namesWithOptions](dir), &bytes.Buffer{}
			if format == "parquet" {
				in = parquetio.Read[namesWithOptions](engine.NewJob("read"), dir, parquetio.Partial())
			}
			if _, err := local.CollectWith(t.Context(), in, local.Config{Log: slog.New(slog.NewTextHandler(log, nil))}); err != nil || bytes.Contains(log.Bytes(), []byte("no record has")) {
				t.Errorf("%v: %s", err, log)
			}

			type both struct {
				V int `fletch:"v"`
				W int `fletch:"v,omitempty"`
			}
			type whole struct {
				W int `fletch:"v,omitempty"`
			}
			dir = write(t, format, []both{{1, 2}})
			expect(t, read[whole](dir), whole{2})
			expectError(t, read[struct {
				V int `fletch:"v, net"`
			}](dir), "v, net")
		})
	}
	dir := write(t, "parquet", []plainNames{plain, {V: 5}}, sink.By("V", "Word"))
	for _, option := range []parquetio.Option{parquetio.Where("v,omitempty", "<", 5), source.InDirectories("Word", "!=", nil)} {
		expect(t, parquetio.Read[namesWithOptions](engine.NewJob("read"), dir, option), want)
	}
}
