package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/storage/internal/consumed"
)

// newFiles lists the sources of a job that read only the files that its output has not consumed. It writes nothing there: what the commit
// has to record travels with the job, as plan.Found.Consumes.
type newFiles struct {
	output   string
	list     *consumed.List
	adopt    bool // consumed files that have changed are recorded again
	adoptAll bool // there is no list: all files are recorded, and none is read
	// recorded has the files that the job reads or records again. With adoptAll, all files are in adopted instead, which takes less memory.
	recorded map[consumed.Key]consumed.Entry
	adopted  []consumed.Entry
}

// findNew is findAs for all such sources of a graph.
func findNew(ctx context.Context, g *plan.Graph, sources []*plan.Node, splits map[int][]plan.Split) (err error) {
	i := slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return n.WritesFiles() })
	if i < 0 || strings.HasPrefix(g.Nodes[i].Sink.Path, memScheme) {
		return permanentf("%v: OnlyNewFiles needs an output that appends to a directory, which records the consumed files", sources[0])
	}
	sink := &g.Nodes[i]
	output, err := openConsumed(ctx, *sink.Sink)
	if err != nil {
		return fmt.Errorf("%v: %w", sink, err)
	}
	if output.File != nil {
		defer func() { err = errors.Join(err, output.File.Close()) }()
	}
	list, err := output.List(g.Adopt)
	if err != nil {
		return fmt.Errorf("%v: output %s: %w", sink, sink.Sink.Path, err)
	}
	change := consumed.Change{Base: consumed.BaseOf(output.Manifest), Extends: list != nil}
	n := newFiles{output: sink.Sink.Path, list: list, adopt: g.Adopt, adoptAll: g.Adopt && list == nil, recorded: map[consumed.Key]consumed.Entry{}}
	if list == nil {
		n.list = new(consumed.List)
	}
	all, err := n.listAll(ctx, sources)
	if err != nil {
		return err
	}
	if len(n.recorded) > 0 || n.adoptAll {
		change.Entries = slices.AppendSeq(n.adopted, maps.Values(n.recorded))
		all[0].found.Consumes = change.Encode()
	}
	for i, source := range sources {
		cut, found, err := all[i].split(ctx, source.Source, sizingOf(g))
		if err != nil {
			return fmt.Errorf("%v: %w", source, err)
		}
		markFinal(cut)
		setFound(source, found)
		splits[source.ID] = cut
	}
	return nil
}

// listAll lists the sources. A file that one of them reads is consumed for all, so all that match it must read it in this job. But it may
// have arrived after an earlier source was listed. Such sources are listed again, and then take only the files that some source has found.
func (n *newFiles) listAll(ctx context.Context, sources []*plan.Node) (all []selection, err error) {
	all = make([]selection, len(sources))
	known := make([]int, len(sources)) // recorded files after each source
	for i, source := range sources {
		if all[i], err = n.listSource(ctx, source, false); err != nil {
			return nil, fmt.Errorf("%v: %w", source, err)
		}
		known[i] = len(n.recorded)
	}
	for i, source := range sources {
		if known[i] == len(n.recorded) {
			break
		}
		if all[i], err = n.listSource(ctx, source, true); err != nil {
			return nil, fmt.Errorf("%v: %w", source, err)
		}
	}
	return all, nil
}

// listSource returns the files that a source reads, and records them and those that it adopts. again leaves out files that are not recorded yet.
func (n *newFiles) listSource(ctx context.Context, source *plan.Node, again bool) (selection, error) {
	filter := newConsumedFilter(n.list, n.adoptAll)
	s, err := selectFiles(ctx, source.Source, source.Op, filter)
	if err = cmp.Or(filter.err, err); err != nil {
		return s, err
	}
	adopted := consumed.Sorted(filter.adopted)
	n.adopted = append(n.adopted, adopted...)
	s.found.Consumed, s.found.Adopted = filter.count, len(adopted)
	var changed []string
	unread := s.files[:0]
	for _, f := range s.files {
		e := f.entry()
		position, _, err := n.list.Find(e)
		if err != nil {
			return s, err
		}
		switch was, recorded := n.recorded[e.Key()]; {
		case position >= 0 && !n.adopt:
			changed = append(changed, f.Name)
		case again && !recorded: // it is left for the next job
		case recorded && was != e:
			return s, changedDuringJob(f.Name)
		case position >= 0:
			n.recorded[e.Key()] = e
			s.found.Adopted++
		default:
			n.recorded[e.Key()] = e
			unread = append(unread, f)
		}
	}
	if len(changed) > 0 {
		return s, n.changedError(changed)
	}
	s.files = unread
	return s, nil
}

func (n *newFiles) changedError(names []string) error {
	others := ""
	if len(names) > 1 {
		others = fmt.Sprintf(" (so have %d more, such as %s)", len(names)-1, names[1])
	}
	return permanentf("input %s has changed since output %s consumed it%s: restore it, with its modification time or version; or rename it, to have "+
		"all of it read as a new file; or run the job once with --adopt, which records it as it is now without reading it, and reads new files as usual",
		names[0], n.output, others)
}

func changedDuringJob(name string) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s has changed while the job ran, and OnlyNewFiles reads a file only once: run the job again when "+
		"the file is complete; write such files under a name that begins with a dot, and rename them at the end", name))
}
