package runsim

import (
	"fmt"
	"slices"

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

// job is the code and the arguments of one try. It copies the rows of some regions to its outputs.
type job struct {
	name           string
	setup, options script.Event
	night          int64
	argument       int
	code           int // the version

	input    string
	upstream *output // the input, if that is another job's output
	onlyNew  bool
	oneNight bool // the input is the night's directory
	regions  []string

	outputs  []*output
	wide     bool
	switched bool // see pipeline
	compacts bool
}

// narrowRow is an earlier version of oracle.Row, and wideRow a later one.
type (
	narrowRow struct {
		ID, Version, Night int64
		Region             string `fletch:"region"`
	}
	wideRow struct {
		ID      int64  `fletch:"id"`
		Version int64  `fletch:"version"`
		Night   int64  `fletch:"night"`
		Region  string `fletch:"region"`
		Note    string `fletch:"note"`
		Channel engine.Optional[string]
	}
)

// reading makes the job copy all rows of one output to another. It returns nil if there are none.
func (j *job) reading(from, to *output) *job {
	if from == nil || from.kind == "db" || len(from.rows()) == 0 {
		return nil
	}
	j.input, j.upstream, j.outputs, j.regions = from.URL(), from, []*output{to}, nil
	j.wide = j.wide && j.compacts
	return j
}

func (j *job) keeps(r oracle.Row) bool {
	return j.regions == nil || slices.Contains(j.regions, r.Region)
}

// isLimited reports whether the job has --max-new-files. Downstream, that spreads one run's parts over several readers,
// which matters to repairs.
func (j *job) isLimited() bool {
	readsParts := j.upstream != nil && slices.Contains(directoryKinds, j.upstream.kind)
	return j.onlyNew && j.options.Has("limit") && (j.upstream == nil || readsParts && isRepaired(j.setup))
}

// args returns the job's arguments. They name its outputs unless the code does.
func (j *job) args() []string {
	args := []string{j.input, fmt.Sprint(j.argument)}
	for _, o := range j.outputs {
		if j.setup.Has("output-args") {
			args = append(args, o.URL())
		}
	}
	return args
}

func (j *job) declare(p *process) *engine.Job {
	job := engine.NewJob(j.name)
	if j.compacts && j.options.Has("narrow") {
		writeDirectory(j, jsonio.Read[narrowRow](job, j.input), j.upstream)
		return job
	}
	if j.compacts && j.wide {
		writeDirectory(j, jsonio.Read[wideRow](job, j.input), j.upstream)
		return job
	}
	rows := j.read(job)
	stamps := isRepaired(j.setup) && !j.compacts
	if stamps {
		rows = engine.Map(rows, func(r oracle.Row) oracle.Row { return oracle.WithCode(r, j.code) })
	}
	if j.setup.Has("checkpoint") && j.name == mainJob {
		rows = engine.Checkpoint(rows, "rows", "1")
	}
	if j.setup.Has("shuffle") {
		rows = engine.Repartition(rows, 2)
	}
	rows = engine.Filter(rows, func(r oracle.Row) bool {
		if j.options.Has("bug") {
			panic("a bug")
		}
		p.noteRow()
		return j.keeps(r)
	})
	if stamps {
		stamp := p.stamper(job.Submitted())
		rows = engine.Filter(engine.Map(rows, stamp), j.codeKeeps)
	}
	for _, o := range j.outputs {
		j.write(rows, o, p.callerFor(o))
	}
	return job
}

// codeKeeps is a filter that comes and goes with deploys: every third version of the main job drops a region.
func (j *job) codeKeeps(r oracle.Row) bool {
	return j.code%3 != 2 || j.name != mainJob || j.setup.Has("replace") || r.Region != mainRegions[1]
}

func (j *job) read(job *engine.Job) engine.Dataset[oracle.Row] {
	switch {
	case j.upstream != nil && slices.Contains(tableKinds, j.upstream.kind):
		return delta.Read[oracle.Row](job, j.input, delta.OnlyNewRows())
	case j.onlyNew:
		return jsonio.ReadWith[oracle.Row](job, j.input, source.OnlyNewFiles())
	default:
		return jsonio.Read[oracle.Row](job, j.input)
	}
}

func (j *job) write(rows engine.Dataset[oracle.Row], o *output, call backend.Caller) {
	replaces := j.setup.Has("replace")
	switch to := o.Output.(type) {
	case backend.Directory:
		if j.wide {
			writeDirectory(j, engine.Map(rows, widened), o)
		} else {
			writeDirectory(j, rows, o)
		}
	case backend.Table:
		options := []sink.Option{delta.Create(), sink.By("region")}
		if replaces && j.setup.Has("partitioned") {
			options = append(options, delta.ReplacePartitions())
		} else if replaces {
			options = append(options, sink.Replace())
		}
		delta.Write(rows, to.URL(), options...)
	case *backend.Database:
		session := backend.Session{DB: to, Call: call, Effect: connector.Appends, Rejects: j.options.Has("reject")}
		if replaces {
			session.Effect = connector.Replaces
		}
		connector.Write(rows, session.Sink())
	}
}

func widened(r oracle.Row) wideRow {
	return wideRow{r.ID, r.Version, r.Night, r.Region, r.Note, engine.Some("web")}
}

func writeDirectory[T any](j *job, rows engine.Dataset[T], o *output) {
	dir := o.URL()
	var options []sink.Option
	if o.kind == "manifest" != j.switched || o.keepsOption { // a store ignores it
		options = append(options, sink.CommitByManifest())
	}
	if j.setup.Has("partitioned") {
		options = append(options, sink.By("region"))
	}
	switch {
	case j.compacts:
		options = append(options, sink.Replace(), sink.CopyOf(dir))
	case j.setup.Has("replace"):
		options = append(options, sink.Replace())
	case j.setup.Has("stamped"):
		dir += rows.Job().Submitted().Format("/150405.000")
	case j.setup.Has("fresh"):
		dir += fmt.Sprint("/n", j.night)
	default:
		options = append(options, sink.Append())
	}
	jsonio.WriteWith(rows, dir, options...)
}
