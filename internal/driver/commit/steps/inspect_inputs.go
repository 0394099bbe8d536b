package steps

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/driver/commit/runs"
	"fletch/internal/driver/commit/steps/overview"
	"fletch/report"
)

// Find is like Runs, but describes the runs that have read or written a file, which may have moved or be gone.
func (j *Job) Find(ctx context.Context, name string) (report.Runs, error) {
	file, err := inputNamed(name)
	if err != nil {
		return report.Runs{}, err
	}
	in, err := j.inspect(ctx)
	if err != nil {
		return report.Runs{}, err
	}
	all := overview.Runs(in.facts, true)
	in.out.File = mask.Own().Text(file.Name)
	in.out.Runs = append(in.writers(all, file.Name), overview.Readers(all, file.Name)...)
	if len(in.out.Runs) > 0 {
		return in.out, context.Cause(ctx)
	}
	next, err := in.nextRun(ctx) // it may recognise a move that no run has recorded yet
	if err != nil {
		in.warn("the next run would stop: %s", mask.Own().Text(err.Error()))
	}
	if i := slices.IndexFunc(next.files, func(f ledger.Input) bool { return f.Name == file.Name }); i >= 0 {
		in.out.Runs = overview.Readers(all, next.files[i].Was)
		if next.files[i].Use == ledger.Consumed {
			in.out.Unread = &report.Unread{Files: []report.RunInput{overview.Input(next.files[i])}}
		}
	} else {
		in.out.Runs = overview.ReadersOfMoved(all, file)
	}
	return in.out, context.Cause(ctx)
}

// writers returns the runs that have written a file.
func (in *inspection) writers(all []report.Run, file string) []report.Run {
	outputs := in.facts.Outputs
	dirs := make([]string, len(outputs))
	for i := range outputs {
		dir, err := inputNamed(outputs[i].Sink.Sink.Path)
		in.fail(err)
		dirs[i] = strings.TrimSuffix(dir.Name, "/")
	}
	return overview.Writers(all, func(i int, name string) bool {
		dir, hasName := strings.CutSuffix(file, "/"+name)
		// Only a table knows its directory of data, but the names of its files are unique.
		return hasName && (dir == dirs[i] || outputs[i].Sink.Connector != nil)
	})
}

// inputNamed returns a file as a ledger would have it. It has a size and a version only if it is on a disk.
func inputNamed(name string) (ledger.Input, error) {
	if path, ok := fileref.LocalPath(name); ok {
		name = path
	} else if strings.Contains(name, "://") {
		return ledger.Object(name, 0, ""), nil
	}
	name, err := filepath.Abs(name)
	if err != nil {
		return ledger.Input{}, fmt.Errorf("find the working directory: %w", err)
	}
	name = pathname.Resolve(name)
	if info, err := vfs.Stat(name); err == nil {
		return ledger.FileOnDisk(name, info.Size(), info.ModTime()), nil
	}
	return ledger.Input{Name: strings.ToValidUTF8(name, "?")}, nil
}

func (in *inspection) unread(ctx context.Context) *report.Unread {
	out := &report.Unread{Files: []report.RunInput{}}
	next, err := in.nextRun(ctx)
	if err != nil {
		out.Error = mask.Own().Text(err.Error())
		return out
	}
	for _, f := range next.files {
		if f.Use == ledger.Consumed {
			out.Files = append(out.Files, overview.Input(f))
		}
	}
	out.Ranges = next.ranges
	return out
}

// newInput is what a run would add to the job's position.
type newInput struct {
	files  []ledger.Input
	ranges []report.RunRange
}

// nextRun lists the inputs as a new run would.
func (in *inspection) nextRun(ctx context.Context) (next newInput, err error) {
	if !in.job.Graph.OnlyNew() {
		return next, nil
	}
	l, err := in.job.reader("").newLister()
	if err != nil {
		return next, err
	}
	defer func() { err = errors.Join(err, l.closeLedgers()) }()
	if len(in.out.Errors)+len(in.facts.Running) > 0 || slices.ContainsFunc(in.facts.Recorded, (*runs.Run).IsPending) {
		next.files, err = in.newForFirstOutput(ctx, l)
		return next, err
	}
	if _, err := l.decideRun(ctx, in.record); err != nil {
		return next, err
	}
	if _, _, err := l.inputs(ctx); err != nil {
		return next, err
	}
	for _, s := range l.facts.Sources {
		if found := s.Source.Found; found.From != found.To {
			next.ranges = append(next.ranges, report.RunRange{Source: s.Name, From: found.From, To: found.To})
		}
	}
	next.files = l.decision.Files.Inputs()
	return next, nil
}

// newForFirstOutput compares the files with the first output that can be read. It is for times when a run would not get
// as far as its listing, and outputs may disagree by half a commit.
func (in *inspection) newForFirstOutput(ctx context.Context, l *lister) ([]ledger.Input, error) {
	first := slices.IndexFunc(in.facts.Outputs, func(o overview.Output) bool { return o.History != nil })
	if first < 0 {
		return nil, errors.New("no output can be read")
	}
	if slices.ContainsFunc(l.roots, (*plan.Node).HasPosition) {
		in.warn("new rows of tables and connectors are not shown while a run is unfinished or an output can't be read")
	}
	for _, n := range l.graph.Sinks() {
		if n.ID != in.facts.Outputs[first].Sink.ID {
			n.Sink = nil // the lister has a copy of the graph
		}
	}
	if err := l.nameSources(ctx); err != nil {
		return nil, err
	}
	if err := l.viewLedgers(ctx); err != nil {
		return nil, err
	}
	listed, err := l.listFiles(ctx)
	if err != nil {
		return nil, err
	}
	staged := map[consumed.Entry]bool{} // the next run would complete their commits first
	for _, r := range in.facts.Recorded {
		for _, f := range overview.StagedInputs(r) {
			staged[f.Entry()] = true
		}
	}
	found := listed.Tracked()
	found.Files = slices.DeleteFunc(found.Files, func(f newfiles.File) bool { return staged[f.Entry()] })
	chosen, err := newfiles.Choose(found, newfiles.Request{})
	return chosen.Inputs(), err
}
