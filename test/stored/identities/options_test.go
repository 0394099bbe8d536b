package identities

import (
	"fmt"
	"testing"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
)

// This constraint does not compile if two formats have the same type of option. Neither does a type switch.
type _ interface {
	arrowio.Option | csvio.Option | fileio.Option | jsonio.Option | parquetio.Option | textio.Option
}

// allOf is an option that a program has defined itself. It can't name the options' parameter, but the compiler infers it.
func allOf[O ~func(*S), S any](options ...O) O {
	return func(s *S) {
		for _, option := range options {
			option(s)
		}
	}
}

// describeSource returns the input and the hash of the options of a source.
func describeSource[T, O any](t *testing.T, read func(*engine.Job, string, ...O) engine.Dataset[T], options []O) []byte {
	job := engine.NewJob("options")
	textio.WriteWith(engine.Map(read(job, "in", options...), func(T) string { return "" }), "out", sink.Append())
	graph, err := job.Graph()
	if err != nil {
		t.Fatal(err)
	}
	n := &graph.Nodes[0]
	return fmt.Appendf(nil, "%s %q %s", n.Op, n.Options, marshal(t, n.Source))
}

// describeSources describes a source without options, with each of them, and with all.
func describeSources[T any, O ~func(*S), S any](t *testing.T, read func(*engine.Job, string, ...O) engine.Dataset[T], options ...O) []byte {
	text := describeSource(t, read, nil)
	for _, option := range append(options, allOf(options...)) {
		text = append(text, describeSource(t, read, []O{option})...)
	}
	return text
}

// TestSourceOptions checks that the options of sources compile, and give the recorded nodes. With other nodes, a job
// can't be resumed after an upgrade.
func TestSourceOptions(t *testing.T) {
	type row struct {
		Year int64 `json:"year"`
		Name engine.Optional[string]
	}
	var all []byte
	for _, text := range [][]byte{
		describeSources(t, textio.ReadWith, source.Also("a", "b"), source.TablesAsFiles()),
		describeSources(t, textio.ReadLinesWith, source.Also("a")),
		describeSources(t, fileio.Read, source.Also("a"), fileio.Decompress(), fileio.Members("*.jpg")),
		describeSources(t, csvio.Read[row], source.Also("a"), source.TablesAsFiles(), source.InDirectories("year", ">", 1), source.Natural(),
			csvio.Partial(), csvio.Delimiter(';'), csvio.SkipLines(1), csvio.NoQuotes(), csvio.EmptyLines(), csvio.DecimalMark(','),
			csvio.Null("NA"), csvio.TimeLayout("2006"), csvio.Comment('#')),
		describeSources(t, csvio.Read[row], csvio.NoHeader()),
		describeSources(t, jsonio.ReadWith[row], source.Also("a"), source.TablesAsFiles(), source.InDirectories("year", ">", 1), source.Natural(),
			jsonio.RecordsAt("a", "b")),
		describeSources(t, arrowio.ReadWith[row], source.Also("a"), source.TablesAsFiles(), source.InDirectories("year", ">", 1), source.Natural()),
		describeSources(t, parquetio.Read[row], source.Also("a"), source.TablesAsFiles(), source.InDirectories("year", "between", 1, 2),
			source.Natural(), parquetio.Partial(), parquetio.Where("a", "<", parquetio.Column("b")),
			parquetio.AnyOf(parquetio.Where("a", "=", 1), parquetio.AllOf(parquetio.Where("a", "=", 2), parquetio.Where("b", "prefix", "c")))),
		describeSource(t, textio.ReadWith, []textio.Option{source.OnlyNewFiles()}),
		describeSource(t, fileio.Read, []fileio.Option{source.OnlyNewFiles()}),
		describeSource(t, csvio.Read[row], []csvio.Option{source.OnlyNewFiles()}),
		describeSource(t, jsonio.ReadWith[row], []jsonio.Option{source.OnlyNewFiles()}),
		describeSource(t, arrowio.ReadWith[row], []arrowio.Option{source.OnlyNewFiles()}),
		describeSource(t, parquetio.Read[row], []parquetio.Option{source.OnlyNewFiles()}),
	} {
		all = append(all, text...)
	}
	compare(t, "testdata/source_options.txt", all)
}
