package runsim

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// job is the code and the arguments of one try. It stamps the rows of some regions, and writes them to its outputs.
type job struct {
	pipeline
	name           string
	setup, options script.Event

	input    string
	lookup   string  // may be empty
	upstream *output // the input, if that is another job's output
	night    int64   // zero unless the input is a night's directory
	regions  []string

	onlyNew, replaces bool
}

// narrowRow is an earlier version of backend.Row, and wideRow a later one.
type (
	narrowRow struct {
		ID, Version, File int64
		Region            string `fletch:"region"`
	}
	wideRow struct {
		ID      int64  `fletch:"id"`
		Version int64  `fletch:"version"`
		File    int64  `fletch:"file"`
		Region  string `fletch:"region"`
		Origin  int    `fletch:"origin"`
		Try     int    `fletch:"try"`
		Code    int    `fletch:"code"`
		Run     string `fletch:"run"`
		Channel engine.Optional[string]
	}
)

// reading makes the job copy all rows of one output to another. It returns nil if there are none.
func (j *job) reading(from, to *output) *job {
	if from == nil || from.kind == "db" || len(from.rows()) == 0 {
		return nil
	}
	j.input, j.upstream, j.outputs = from.URL(), from, []*output{to}
	j.wide = j.wide && j.name == compactJob
	return j
}

func (j *job) selects(region string) bool {
	return j.upstream != nil || slices.Contains(j.regions, region)
}

func (j *job) dropsRecord(r oracle.Record) bool {
	return r.ID != 0 && slices.Contains(j.drops, r.Region)
}

func (j *job) outputNames() (names []string) {
	for _, o := range j.outputs {
		names = append(names, o.name)
	}
	return names
}

func (j *job) upserts() bool { return j.setup.Has("upsert") && !j.replaces }

// isLimited reports whether the job has --max-new-files.
func (j *job) isLimited() bool {
	readsFiles := j.upstream == nil || slices.Contains(directoryKinds, j.upstream.kind)
	return j.onlyNew && j.options.Has("limit") && readsFiles
}

// spell returns a path or a URL as the job's user writes it.
func (j *job) spell(name string) string {
	switch {
	case !j.respelled:
		return name
	case path.IsAbs(name):
		return "/." + name
	}
	return name + "/"
}

// args returns the job's arguments. They name its outputs unless the code does.
func (j *job) args() []string {
	args := []string{"--input", j.spell(j.input), fmt.Sprint("--tag=", j.tag)}
	args = append(args, "--regions", strings.Join(j.regions, ","))
	for _, o := range j.outputs {
		if j.setup.Has("output-args") && o.kind != "db" {
			args = append(args, "--output", j.spell(o.URL()))
		}
	}
	return args
}

func (j *job) declare(p *process) *engine.Job {
	job := engine.NewJob(j.name + strings.Repeat("-new", j.renamed))
	if j.declared {
		job.IgnoreFlags("tag")
	}
	switch {
	case j.name != compactJob:
		rows := j.compute(job, p)
		for _, o := range j.outputs {
			j.write(rows, o, p.callerFor(o))
		}
	case j.options.Has("narrow"):
		writeDirectory(j, jsonio.Read[narrowRow](job, j.input), j.upstream)
	case j.wide:
		writeDirectory(j, jsonio.Read[wideRow](job, j.input), j.upstream)
	default:
		writeDirectory(j, jsonio.Read[backend.Row](job, j.input), j.upstream)
	}
	return job
}

func (j *job) compute(job *engine.Job, p *process) engine.Dataset[backend.Row] {
	rows := engine.Map(j.read(job), func(r backend.Row) backend.Row {
		r.Origin, r.Code = r.Try, j.code
		if j.setup.Has("equal") && j.upstream == nil {
			r.ID += j.night * filesPerNight * recordsPerFile
			r.File += j.night * filesPerNight
		}
		return r
	})
	if j.setup.Has("checkpoint") && j.name == mainJob {
		rows = engine.Checkpoint(rows, "rows", "1")
	}
	if j.setup.Has("shuffle") {
		rows = engine.Repartition(rows, 2)
	}
	try, run := p.stamp(job.Submitted())
	rows = engine.Filter(rows, func(r backend.Row) bool {
		p.noteRow()
		if j.options.Has("bug") {
			panic("a bug")
		}
		return j.selects(r.Region) && !j.dropsRecord(r.Seen().Record)
	})
	return engine.Map(rows, func(r backend.Row) backend.Row {
		r.Try, r.Run = try, run
		return r
	})
}

func (j *job) read(job *engine.Job) (rows engine.Dataset[backend.Row]) {
	switch input := j.spell(j.input); {
	case j.upstream != nil && slices.Contains(tableKinds, j.upstream.kind):
		return delta.Read[backend.Row](job, input, delta.OnlyNewRows())
	case j.onlyNew:
		rows = jsonio.ReadWith[backend.Row](job, input, source.OnlyNewFiles())
	default:
		rows = jsonio.Read[backend.Row](job, input)
	}
	if j.declared && j.setup.Has("equal") && j.upstream == nil {
		engine.AllowEqualFiles(rows)
	}
	if j.lookup == "" {
		return rows
	}
	lookup := jsonio.Read[backend.Row](job, j.lookup) // its row is in no region
	if j.declared {
		engine.AllowRereading(lookup)
	}
	return engine.Union(rows, lookup)
}

func (j *job) write(rows engine.Dataset[backend.Row], o *output, call backend.Caller) {
	switch to := o.Output.(type) {
	case backend.Directory:
		if j.wide {
			writeDirectory(j, engine.Map(rows, widened), o)
		} else {
			writeDirectory(j, rows, o)
		}
	case backend.Table:
		options := []sink.Option{delta.Create(), sink.By("region")}
		if j.replaces && j.setup.Has("partitioned") {
			options = append(options, sink.ReplacePartitions())
		} else if j.replaces {
			options = append(options, sink.Replace())
		}
		delta.Write(rows, j.spell(to.URL()), options...)
	case *backend.Database:
		session := backend.Session{DB: to, Call: call, Effect: connector.Appends, Rejects: j.options.Has("reject")}
		if j.replaces {
			session.Effect = connector.Replaces
		} else if j.upserts() {
			session.Effect = connector.Upserts
		}
		connector.Write(rows, session.Sink())
	}
}

func widened(r backend.Row) wideRow {
	return wideRow{r.ID, r.Version, r.File, r.Region, r.Origin, r.Try, r.Code, r.Run, engine.Some("web")}
}

func writeDirectory[T any](j *job, rows engine.Dataset[T], o *output) {
	dir := o.URL()
	var options []sink.Option
	if o.kind == "manifest" != j.switched { // a store ignores it
		options = append(options, sink.CommitByManifest())
	}
	if j.setup.Has("partitioned") {
		options = append(options, sink.By("region"))
	}
	switch {
	case j.name == compactJob:
		options = append(options, sink.Replace(), sink.CopyOf(dir))
	case j.replaces && replacesDirectoryPartitions(j.setup):
		options = append(options, sink.ReplacePartitions())
	case j.replaces:
		options = append(options, sink.Replace())
	case j.setup.Has("stamped"):
		dir += rows.Job().Submitted().Format("/150405.000")
	case j.setup.Has("fresh"):
		dir += fmt.Sprint("/n", j.night)
	default:
		options = append(options, sink.Append())
	}
	jsonio.WriteWith(rows, j.spell(dir), options...)
}
