package local_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/delta"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// command is a line of a script that runs a job, which copies the new lines of an input to some outputs.
type command struct {
	*script
	job    string
	places []string // the input and the outputs
	name   string   // of the run: - is none, and @N that of the Nth run in the listing
	// words are the job's own flags, which begin with dashes; settings of Fletch; and changes to the job's code.
	words []string
}

func (c command) has(word string) bool { return slices.Contains(c.words, word) }

// locate returns a place as the command spells it. After "relative:" or "url:" it is no plain absolute path.
func (c command) locate(place string) string {
	switch spelling, name, _ := strings.Cut(place, ":"); spelling {
	case "relative":
		return must(filepath.Rel(must(os.Getwd()), c.path(name)))
	case "url":
		return "file://" + c.path(name)
	}
	return c.dir + "/" + place
}

func (c command) arguments() []string {
	args := slices.DeleteFunc(slices.Clone(c.words), func(word string) bool { return !strings.HasPrefix(word, "--") })
	for _, place := range c.places {
		if place != "db" && place != "queue" { // the job's code has their addresses
			args = append(args, c.locate(place))
		}
	}
	return args
}

func (c command) run() (said string, _ error) {
	job, err := engine.Declare(c.declare, c.arguments())
	if err != nil {
		return "", err
	}
	ctx := c.t.Context()
	config := local.Config{
		Parallelism: 1, Log: slog.New(slog.DiscardHandler), RunID: strings.TrimPrefix(c.name, "-"),
		Redo: c.has("redo"), Rebuild: c.has("rebuild"), Adopt: c.has("adopt"), Reread: c.has("reread"),
		KeepCheckpoints: c.has("checkpoint"), Resume: c.has("checkpoint"), Overwrite: c.has("overwrite"),
	}
	if c.has("step") {
		config.MaxNewFiles = 1
	}
	if number, isListed := strings.CutPrefix(c.name, "@"); isListed {
		listed := must(local.Runs(ctx, job, local.Config{Log: config.Log}))
		config.RunID = listed.Runs[must(strconv.Atoi(number))-1].RunID
	}
	if c.has("abandon") {
		out, err := local.Abandon(ctx, job, config, func(question string) bool {
			said = question
			return c.has("yes")
		})
		return said + fmt.Sprint(out), err
	}
	out, err := local.Run(ctx, job, config)
	if err != nil {
		return "", err
	}
	return fmt.Sprint(out.Warnings, out.Notes), nil
}

func (c command) declare([]string) (*engine.Job, error) {
	job := engine.NewJob(c.job)
	lines := c.read(job)
	if c.has("timed") {
		job.Submitted()
	}
	if c.has("inbox") {
		lines = engine.Union(lines, textio.ReadWith(job, c.path("inbox"), option.OnlyNewFiles()))
	}
	if c.has("AllowRereading") {
		engine.AllowRereading(lines)
	}
	if c.has("AllowEqualFiles") {
		engine.AllowEqualFiles(lines)
	}
	if c.has("IgnoreFlags") {
		job.IgnoreFlags("date")
	}
	lines = engine.Process(lines, c.process)
	if c.has("lookup") { // the only line of that file ends each row
		suffix := textio.Read(job, c.path("lookup"))
		if c.has("AllowRereading(lookup)") {
			engine.AllowRereading(suffix)
		}
		lines = engine.MapWith(lines, suffix, func(line, suffix string) string { return line + suffix })
	}
	if c.has("checkpoint") {
		lines = engine.Checkpoint(lines, "copied", "1")
	}
	for _, output := range c.places[1:] {
		c.write(lines, output)
	}
	return job, nil
}

// read returns the new lines of the input, or with "all" all of them.
func (c command) read(job *engine.Job) engine.Dataset[string] {
	in := c.locate(c.places[0])
	switch {
	case c.places[0] == "queue":
		return c.readQueue(job)
	case c.places[0] == "table" && c.has("all"):
		return wordsIn(delta.Read[wordRow](job, in))
	case c.places[0] == "table":
		return wordsIn(delta.Read[wordRow](job, in, delta.OnlyNewRows()))
	case c.has("all") && c.has("csv"):
		return wordsIn(csvio.Read[wordRow](job, in))
	case c.has("all"):
		return textio.Read(job, in)
	case c.has("csv"):
		return wordsIn(csvio.Read[wordRow](job, in, option.OnlyNewFiles()))
	}
	return textio.ReadWith(job, in, option.OnlyNewFiles())
}

// process adds an exclamation mark with "bug". With --only=PREFIX, it drops the other lines.
func (c command) process(_ *engine.Task, line string, emit func(string)) error {
	isExcluded := func(word string) bool {
		prefix, selects := strings.CutPrefix(word, "--only=")
		return selects && !strings.HasPrefix(line, prefix)
	}
	switch {
	case c.has("fail"):
		return errBug
	case slices.ContainsFunc(c.words, isExcluded):
	case c.has("bug"):
		emit(line + "!")
	default:
		emit(line)
	}
	return nil
}

type initialRow struct {
	Word    string `fletch:"word"`
	Initial string `fletch:"initial"`
}

// write appends to a directory, unless the name of the output says otherwise.
func (c command) write(lines engine.Dataset[string], output string) {
	rowOf := func(line string) initialRow { return initialRow{line, line[:1]} }
	switch out := c.locate(output); {
	case output == "db":
		c.db.write(lines, output)
	case output == "table":
		delta.Write(engine.Map(lines, rowOf), out, delta.Create())
	case output == "partitions":
		delta.Write(engine.Map(lines, rowOf), out, delta.Create(), sink.By("initial"), delta.ReplacePartitions())
	case output == "initials":
		csvio.WriteWith(engine.Map(lines, rowOf), out, c.partitionOptions()...)
	case strings.Contains(output, "created"):
		textio.Write(lines, out)
	case output == "rowwise":
		textio.WriteWith(lines, out, sink.Append(), sink.FileRows(1))
	case output == "primed":
		textio.WriteWith(engine.Map(lines, func(line string) string { return line + "'" }), out, sink.Append())
	case output == "latest" || c.has("replace"):
		textio.WriteWith(lines, out, sink.Replace())
	default:
		textio.WriteWith(lines, out, sink.Append())
	}
}

// partitionOptions replaces partitions by initial, unless the command says otherwise.
func (c command) partitionOptions() []sink.Option {
	by, mode := sink.By("initial"), sink.ReplacePartitions()
	switch {
	case c.has("by-word"):
		by = sink.By("word")
	case c.has("by-nothing"):
		by = sink.By()
	case c.has("append"):
		mode = sink.Append()
	case c.has("whole"):
		mode = sink.Replace()
	}
	options := []sink.Option{by, mode}
	for word, extra := range map[string]sink.Option{
		"gzip": sink.Gzip(), "manifest": sink.CommitByManifest(), "replace": sink.Replace(),
	} {
		if c.has(word) {
			options = append(options, extra)
		}
	}
	return options
}

func (s *script) readQueue(job *engine.Job) engine.Dataset[string] {
	return connector.Read(job, connector.Source[string, string]{
		Name:    "queue",
		Advance: func(context.Context, string) (string, error) { return strings.Repeat("|", len(s.queue)), nil },
		PlanRange: func(_ context.Context, from, to string) (splits []connector.Split[string], _ error) {
			for _, line := range s.queue[len(from):len(to)] {
				splits = append(splits, connector.Split[string]{Value: line})
			}
			return splits, nil
		},
		Read: func(_ context.Context, line string, emit func(string) error) error { return emit(line) },
	})
}
