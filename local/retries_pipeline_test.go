package local_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

// database is a destination in memory, whose sink stores state.
type database struct {
	address string
	mu      sync.Mutex
	rows    []string
	staged  map[string]map[string][]string // by ID and attempt
	values  map[string][]byte
	// fault is called before and after each call of the sink, without the lock. Its error is that of the call.
	fault func(call string, done bool) error
}

func newDatabase() *database {
	return &database{staged: map[string]map[string][]string{}, values: map[string][]byte{}, fault: func(string, bool) error { return nil }}
}

func (d *database) do(call string, f func() error) error {
	if err := d.fault(call, false); err != nil {
		return err
	}
	d.mu.Lock()
	err := f()
	d.mu.Unlock()
	return errors.Join(err, d.fault(call, true))
}

func (d *database) commit(id string, attempts []string, c connector.Change) error {
	switch {
	case !bytes.Equal(d.values[c.Key], c.Old):
		return connector.ErrConflict
	case id != "" && d.staged[id] == nil:
		return connector.Permanent(connector.ErrNotStaged)
	}
	for _, attempt := range attempts {
		d.rows = append(d.rows, d.staged[id][attempt]...)
		delete(d.staged[id], attempt)
	}
	if d.values[c.Key] = c.New; len(c.New) == 0 {
		delete(d.values, c.Key)
	}
	return nil
}

func (d *database) write(in engine.Dataset[string], name string) {
	connector.Write(in, connector.Sink[string, string]{
		Name: name, Address: d.address,
		Begin: func(_ context.Context, id string) error {
			return d.do("begin", func() error { d.staged[id] = map[string][]string{}; return nil })
		},
		Write: func(_ context.Context, id, attempt string, records iter.Seq[string]) (string, error) {
			rows := slices.Collect(records)
			return attempt, d.do("write", func() error {
				if d.staged[id] == nil {
					return connector.Permanent(connector.ErrNotStaged)
				}
				d.staged[id][attempt] = rows
				return nil
			})
		},
		Commit: func(_ context.Context, id string, attempts []string) error {
			return d.do("commit", func() error { return d.commit(id, attempts, connector.Change{}) })
		},
		CommitWith: func(_ context.Context, id string, attempts []string, c connector.Change) error {
			return d.do("commit", func() error { return d.commit(id, attempts, c) })
		},
		Save: func(_ context.Context, c connector.Change) error {
			return d.do("save", func() error { return d.commit("", nil, c) })
		},
		Load: func(_ context.Context, key string) (value []byte, err error) {
			err = d.do("load", func() error { value = d.values[key]; return nil })
			return value, err
		},
		Cleanup: func(_ context.Context, id string) error {
			return d.do("cleanup", func() error { delete(d.staged, id); return nil })
		},
	})
}

// refuse makes the commits fail for good, until it is called with nil.
func (d *database) refuse(err error) {
	d.fault = func(call string, _ bool) error { return map[string]error{"commit": connector.Permanent(err)}[call] }
}

// pipeline copies the lines of a directory to some outputs. Those whose names begin with "table" are databases, and the others directories.
type pipeline struct {
	t       *testing.T
	dir, in string
	onlyNew bool
	rereads bool // it declares engine.AllowRereading
	outputs []string
	tables  map[string]*database
	each    func(job *engine.Job, line string) (string, error) // may be nil
	log     bytes.Buffer
	last    report.Job // of the latest try
}

func newPipeline(t *testing.T, onlyNew bool, outputs ...string) *pipeline {
	p := &pipeline{t: t, dir: t.TempDir(), in: t.TempDir(), onlyNew: onlyNew, outputs: outputs, tables: map[string]*database{"table": newDatabase(), "table2": newDatabase()}}
	p.add("a", "b")
	return p
}

// add adds a file for each name, with the name as its line.
func (p *pipeline) add(names ...string) {
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(p.in, name), []byte(name+"\n"), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *pipeline) declare([]string) (*engine.Job, error) {
	job := engine.NewJob("pipeline")
	lines := textio.Read(job, p.in)
	if p.onlyNew {
		job = engine.NewJob("pipeline")
		lines = textio.ReadWith(job, p.in, option.OnlyNewFiles())
	}
	if p.rereads {
		engine.AllowRereading(lines)
	}
	if job.Submitted(); p.each != nil {
		each := p.each
		lines = engine.Process(lines, func(_ *engine.Task, line string, emit func(string)) error {
			line, err := each(job, line)
			if err == nil {
				emit(line)
			}
			return err
		})
	}
	for _, name := range p.outputs {
		switch {
		case p.tables[name] != nil:
			p.tables[name].write(lines, name)
		case name == "created":
			textio.Write(lines, filepath.Join(p.dir, name))
		case name == "latest":
			textio.WriteWith(lines, filepath.Join(p.dir, name), sink.Replace())
		default:
			textio.WriteWith(lines, filepath.Join(p.dir, name), sink.Append())
		}
	}
	return job, nil
}

func (p *pipeline) try(config local.Config, args ...string) error {
	job, err := engine.Declare(p.declare, args)
	if err == nil {
		config.Parallelism = 1
		if config.Log == nil {
			config.Log = slog.New(slog.NewTextHandler(&p.log, nil))
		}
		p.last, err = local.Run(p.t.Context(), job, config)
	}
	return err
}

// run expects an error with a text, or none.
func (p *pipeline) run(config local.Config, want string, args ...string) {
	p.t.Helper()
	if err := p.try(config, args...); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		p.t.Fatalf("the error is %v, want %q", err, want)
	}
}

// stop expects a stop with a text.
func (p *pipeline) stop(config local.Config, want string, args ...string) {
	p.t.Helper()
	if err := p.try(config, args...); !fault.IsStop(err) || !strings.Contains(err.Error(), want) {
		p.t.Fatalf("the error is %v, want a stop with %q", err, want)
	}
}

// expect compares each output with its lines. If there is one text, it is for all.
func (p *pipeline) expect(want ...string) {
	p.t.Helper()
	for i, name := range p.outputs {
		var lines []string
		if d := p.tables[name]; d != nil {
			lines = slices.Clone(d.rows)
		}
		parts, _ := filepath.Glob(filepath.Join(p.dir, name, "part-*"))
		for _, part := range parts {
			text, _ := os.ReadFile(part)
			lines = append(lines, strings.Fields(string(text))...)
		}
		if slices.Sort(lines); strings.Join(lines, " ") != want[i%len(want)] {
			p.t.Fatalf("%s has %q, want %q", name, lines, want[i%len(want)])
		}
	}
}

// left returns what only unfinished runs may leave.
func (p *pipeline) left() []string {
	left, _ := filepath.Glob(p.dir + "/.*")
	for _, d := range p.tables {
		left = slices.AppendSeq(slices.AppendSeq(left, maps.Keys(d.staged)), maps.Keys(d.values))
	}
	return slices.DeleteFunc(left, func(name string) bool { return name == "state" })
}

func (p *pipeline) expectTidy() {
	p.t.Helper()
	if left := p.left(); len(left) > 0 {
		p.t.Fatalf("%q are left", left)
	}
}

func named(id string) local.Config { return local.Config{RunID: id} }

const monday, tuesday = "scheduled__2026-05-04T00:00:00+00:00", "scheduled__2026-05-05T00:00:00+00:00"

func withBug(*engine.Job, string) (string, error) { return "", errBug }
