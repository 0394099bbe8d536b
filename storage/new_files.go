package storage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/commit/consumed"
	"fletch/internal/plan"
)

// newFiles lists the sources of a job that read only the files that its outputs have not consumed. It writes nothing there: what the commit
// has to record travels with the job, as plan.Found.Consumes.
type newFiles struct {
	*Scope
	graph    *plan.Graph
	lists    []*consumed.List // of the outputs
	adopt    bool             // files that would be refused are recorded
	adoptAll bool             // there is no list: all files are recorded, and none is read
	// recorded has the files that the job reads or records again. With adoptAll, all files are in adopted instead, which takes less memory.
	recorded map[consumed.Key]consumed.Entry
	adopted  []consumed.Entry
	limit    fileLimit
}

// findNew is findAs for all such sources of a graph.
func findNew(ctx context.Context, g *plan.Graph, sources []*plan.Node, scope *Scope, splits map[int][]plan.Split) (err error) {
	if len(scope.Outputs) == 0 {
		return permanentf("%v: OnlyNewFiles needs an output that appends to a directory, which records the consumed files", sources[0])
	}
	n := newFiles{Scope: scope, graph: g, adopt: g.Adopt, adoptAll: g.Adopt && !scope.Partial, recorded: map[consumed.Key]consumed.Entry{}}
	if g.Run != nil && !scope.Partial {
		n.limit = fileLimit{maxFiles: g.Run.MaxFiles, maxBytes: g.Run.MaxBytes}
	}
	for _, h := range scope.Outputs {
		if h.list, err = h.output.List(g.Adopt); err != nil {
			return fmt.Errorf("output %s: %w", h.name, err)
		}
		n.lists, n.adoptAll = append(n.lists, cmp.Or(h.list, new(consumed.List))), n.adoptAll && h.list == nil
	}
	all, err := n.listAll(ctx, sources)
	if err != nil {
		return err
	}
	// Records of a connector or a table may come before the first file. Without an empty list, the next run would take them for those of files.
	begin := slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.HasPosition() }) &&
		slices.ContainsFunc(scope.Outputs, func(h *History) bool { return h.list == nil })
	if first := scope.Outputs[0]; len(n.recorded) > 0 || n.adoptAll || begin {
		change := consumed.Change{Base: consumed.BaseOf(first.output.Manifest), Extends: first.list != nil, Entries: slices.AppendSeq(n.adopted, maps.Values(n.recorded))}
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
	filter := newConsumedFilter(n.lists, n.adoptAll)
	s, err := selectFiles(ctx, source.Source, source.Op, filter)
	if err = cmp.Or(filter.err, err); err != nil {
		return s, err
	}
	adopted := consumed.Sorted(filter.adopted)
	n.adopted = append(n.adopted, adopted...)
	s.found.Consumed, s.found.Adopted = filter.count, len(adopted)
	moves := n.noteRoots(source.Source, s.files)
	var refused []refusal
	unread := s.files[:0]
	for _, f := range s.files {
		e := f.entry()
		why, err := n.whyRefused(&f, moves)
		if err != nil {
			return s, err
		}
		stops := why != nil && !why.repaired && !n.adopt
		switch was, recorded := n.recorded[e.Key()]; {
		case stops && n.Partial && !n.keeps(source, f.Name): // the next run has to decide about it
		case stops:
			refused = append(refused, *why)
		case recorded && was != e:
			return s, changedDuringJob(f.Name)
		case !recorded && (again || why == nil && (!n.keeps(source, f.Name) || !n.limit.takes(f.Size))):
			s.found.Waiting++
		case why != nil:
			n.recorded[e.Key()] = e
			s.found.Adopted++
		default:
			n.recorded[e.Key()] = e
			unread = append(unread, f)
		}
	}
	if len(refused) > 1 {
		refused[0].what += fmt.Sprintf(" (so have %d more, such as %s)", len(refused)-1, refused[1].file)
	}
	if len(refused) > 0 {
		return s, permanentf("input %s %s: %s", refused[0].file, refused[0].what, refused[0].advice)
	}
	if s.files = unread; len(unread) == 0 || n.adopt || n.Partial {
		return s, nil
	}
	return s, checkRoots(n.graph.Job, moves)
}

// refusal says why a file may be neither read nor left out.
type refusal struct {
	file, what, advice string
	repaired           bool // the user has already accepted, with --recompute, that only some outputs have its present version
}

// whyRefused returns nil if a file is new to all outputs. It is not consumed by all of them as it is now.
func (n *newFiles) whyRefused(f *file, moves []move) (*refusal, error) {
	var has, lacks, differs string // names of outputs
	repaired := false
	for i, list := range n.lists {
		switch position, same, err := list.Find(f.entry()); {
		case err != nil:
			return nil, err
		case position < 0:
			lacks = n.Outputs[i].name
		case same:
			has, repaired = n.Outputs[i].name, repaired || n.Outputs[i].Repaired
		default:
			differs = cmp.Or(differs, n.Outputs[i].name)
		}
	}
	switch {
	case differs != "":
		return &refusal{
			file: f.Name, what: "has changed since output " + differs + " consumed it", repaired: repaired && lacks == "",
			advice: "restore it, with its modification time or version; or rename it, to have all of it read as a new file; " +
				"or run the job once with --adopt, which records it as it is now without reading it, and reads new files as usual",
		}, nil
	case has != "":
		return &refusal{
			file: f.Name, what: "has been consumed by " + has + ", but not by " + lacks,
			advice: "write the missing records in a job that has only that output; " +
				"or run this one once with --adopt, which records such files as consumed by all outputs without reading them",
		}, nil
	}
	return whyMoved(f, moves)
}

// fileLimit limits the new files that a job reads. Zero is no limit.
type fileLimit struct {
	maxFiles, maxBytes int64
	files, bytes       int64
	reached            bool // no later file is taken, even a small one
}

// takes reports whether the job reads the next file. It always reads the first, or a large one would stop all runs.
func (l *fileLimit) takes(size int64) bool {
	l.files, l.bytes = l.files+1, addSizes(l.bytes, size)
	l.reached = l.reached || l.files > 1 && (l.maxFiles > 0 && l.files > l.maxFiles || l.maxBytes > 0 && l.bytes > l.maxBytes)
	return !l.reached
}

func changedDuringJob(name string) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s has changed while the job ran, and OnlyNewFiles reads a file only once: run the job again when "+
		"the file is complete; write such files under a name that begins with a dot, and rename them at the end", name))
}
