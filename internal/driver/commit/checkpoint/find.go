package checkpoint

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Search is what the list step of a job does with its checkpoint directory: Load, Find, Sizes and Finish, in this order. It writes nothing.
type Search struct {
	dir       Dir
	job       string // its ID
	graph     *plan.Graph
	earlier   *plan.Earlier
	was       record // zero unless the job is resumed
	discarded []run  // the unfinished runs that it does not resume
	owner     owner  // of the directory's record
	is        record
	fresh     string // ends the IDs of checkpoints that begin with this run
	terms     Terms
}

// Terms is what the record of a job's runs means for its checkpoints. It is zero if the job keeps no such record.
type Terms struct {
	// Fixed says that the record of runs decides which run the job resumes: the one with the time Resumes, or none if
	// that is zero. The directory may have the checkpoints of another run.
	Fixed   bool
	Resumes int64
	// Reread forbids the use of checkpoints after sources without versions.
	Reread bool
}

// Load reads the record of a job's earlier runs. The error is a plan.ResumeError if the job has another time than the first one.
func Load(ctx context.Context, job string, g *plan.Graph, terms Terms) (*Search, error) {
	d, err := Open(ctx, g)
	if err != nil {
		return nil, err
	}
	s := &Search{dir: d, job: job, graph: g, earlier: &plan.Earlier{}, fresh: hash(rand.Text())[:12], terms: terms}
	var found record
	err = d.readRecord(ctx, &found)
	s.owner = found.owner()
	switch {
	case terms.Fixed && errors.Is(err, plan.ErrDamaged): // or missing
	case errors.Is(err, provider.ErrGone) && g.Checkpoints.Resume:
		s.note("there is nothing to resume in %s: the job starts from the beginning", d.folder)
		return s, checkNotMoved(ctx, g)
	case errors.Is(err, provider.ErrGone):
	case errors.Is(err, plan.ErrDamaged) && g.Checkpoints.Resume:
		return nil, fault.Permanentf("%v: the job can't tell which outputs it has published; run it without --resume", err)
	case errors.Is(err, plan.ErrDamaged):
	case err != nil:
		return nil, err
	case found.Job != g.Job:
		return nil, fault.Permanentf("%s has the checkpoints of job %s: give this job that name to resume it, "+
			"or choose another directory (--checkpoints)", d.folder, found.Job)
	case terms.Fixed && found.Submitted != terms.Resumes:
		if s.discarded = found.Runs; len(found.Checkpoints) > 0 {
			s.note("the checkpoints of another run are discarded")
		}
	case !g.Checkpoints.Resume && !terms.Fixed:
		if g.Resumable() {
			s.discarded = found.Runs
		}
		if len(found.Checkpoints) > 0 {
			s.note("the checkpoints of an earlier run are discarded, because this one is without --resume")
		}
	case slices.ContainsFunc(found.Runs, func(r run) bool { return r.ID == job }): // it would release its own outputs
		return nil, fault.Permanentf("job ID %s belongs to a run that this one resumes: choose another ID", job)
	case found.Args != g.Args: // nothing can be reused, so the job keeps its own time
		s.was = found
	case found.Submitted != g.Submitted && !terms.Fixed:
		return nil, &plan.ResumeError{Submitted: found.Submitted}
	default:
		s.was = found
	}
	return s, nil
}

// Resumes reports whether the job has the time of an earlier run, and may use its checkpoints.
func (s *Search) Resumes() bool { return s.was.Job != "" && s.was.Args == s.graph.Args }

// Skip takes the place of Find and Finish for a job that computes nothing. If it resumes a run, it keeps that run's checkpoints until it has succeeded.
// Otherwise the result has no record, and the job leaves the directory alone.
func (s *Search) Skip() *plan.Earlier {
	e := &plan.Earlier{}
	for i := range s.graph.Nodes {
		if n := &s.graph.Nodes[i]; n.Checkpoint != nil {
			e.Stored = append(e.Stored, plan.Stored{Node: i, ID: s.newID(n)})
		}
	}
	if s.is = s.was; s.terms.Fixed && len(s.was.Runs) > 0 {
		s.is.Runs, s.is.Replaces = append(s.was.Runs[max(len(s.was.Runs)+1-maxRuns, 0):], run{ID: s.job}), owner{}
		e.Record = s.is.encode()
	}
	return e
}

// checkNotMoved returns an error if the job's default directory has changed with the order of its outputs, and the old one has its record.
func checkNotMoved(ctx context.Context, g *plan.Graph) error {
	if g.Checkpoints.Dir != g.DefaultCheckpoints() {
		return nil
	}
	for _, dir := range g.BesideOutputs()[1:] {
		var r record
		// The job need not be allowed to read there.
		if folder, err := provider.FolderAt(ctx, dir); err == nil && (Dir{folder}).readRecord(ctx, &r) == nil && r.Job == g.Job {
			return fault.Permanentf("an earlier run has its checkpoints beside another output: add --checkpoints %s, "+
				"or leave out --resume to start over", folder)
		}
	}
	return nil
}

func (s *Search) note(format string, args ...any) {
	s.earlier.Notes = append(s.earlier.Notes, fmt.Sprintf(format, args...))
}

// Find returns what is there of the job's checkpoints and outputs. splits has those of the sources of files.
func (s *Search) Find(ctx context.Context, splits map[int][]plan.Split, partitions int) (*plan.Earlier, error) {
	g := s.graph
	in := inputsOf(g, splits, partitions)
	s.earlier.Unversioned = in.unversioned
	s.is = record{Job: g.Job, Args: g.Args, Submitted: g.Submitted, Checkpoints: map[string]entry{}, Sizes: map[string][]int64{}}
	if g.Repair() == plan.Redo { // it has the time of an old run, which --resume must not give to a new one
		s.is.Args += " redo"
	}
	if len(s.was.Runs) == 0 {
		s.is.Replaces = s.owner
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Checkpoint == nil {
			continue
		}
		stored, err := s.checkpoint(ctx, in, n)
		if err != nil {
			return nil, err
		}
		s.earlier.Stored = append(s.earlier.Stored, stored)
		s.is.Checkpoints[n.Checkpoint.Name] = entry{stored.ID, in.of(i)}
	}
	if err := s.findPublished(ctx, in); err != nil {
		return nil, err
	}
	s.is.Runs = append(s.was.Runs[max(len(s.was.Runs)+1-maxRuns, 0):], run{ID: s.job})
	return s.earlier, nil
}

// newID returns an ID that no earlier run has used for a checkpoint.
func (s *Search) newID(n *plan.Node) string { return n.Checkpoint.Name + "-" + s.fresh }

func (s *Search) checkpoint(ctx context.Context, in *inputs, n *plan.Node) (plan.Stored, error) {
	stored := plan.Stored{Node: n.ID, ID: s.newID(n)}
	was, known := s.was.Checkpoints[n.Checkpoint.Name]
	if !known {
		if s.was.Job != "" {
			stored.Note = "the previous run did not have it"
		}
		return stored, nil
	}
	if stored.Note = in.changed(n.ID, was.Fingerprint); stored.Note != "" {
		return stored, nil
	}
	for _, source := range in.unversioned {
		if s.terms.Reread && slices.Contains(s.graph.Ancestors(n.ID), source) {
			stored.Note = fmt.Sprintf("%v has no versions, so it is read again unless the run has --resume", &s.graph.Nodes[source])
			return stored, nil
		}
	}
	stored.ID = was.ID
	switch seal, err := s.dir.readSeal(ctx, was.ID); {
	case errors.Is(err, provider.ErrGone):
		stored.Note = "it is incomplete"
	case errors.Is(err, plan.ErrDamaged):
		stored.Note = "its list of pieces is damaged"
	case err != nil:
		return stored, err
	default:
		stored.Seal, stored.Note = &seal.Seal, fmt.Sprintf("it was completed %v ago", max(time.Since(seal.Sealed), 0).Round(time.Second))
	}
	return stored, nil
}

func sizesKey(n *plan.Node) string { return hash([]string{n.Op, n.Connector.Name, n.Type}) }

// Sizes returns splits with the sizes that a connector's source had in the previous run, or nil. They can't be read: see plan.Split.Recorded.
func (s *Search) Sizes(n *plan.Node) (splits []plan.Split) {
	for _, bytes := range s.was.Sizes[sizesKey(n)] {
		splits = append(splits, plan.Split{Count: 1, Bytes: max(bytes, 0)})
	}
	return splits
}

// Finish completes what Find has returned, once all sources are listed and the job has decided which checkpoints it uses. Volatile
// says why the pieces of a checkpoint can't be used one by one, or "".
func (s *Search) Finish(splits map[int][]plan.Split, volatile func(node int) string) {
	for i := range s.earlier.Stored {
		stored := &s.earlier.Stored[i]
		n := &s.graph.Nodes[stored.Node]
		switch why := volatile(n.ID); {
		case stored.Seal != nil || stored.ID == s.newID(n):
		case why == "":
			stored.Note += ", so only the finished pieces that fit this run are used"
		default: // Begin removes its pieces
			stored.ID, stored.Note = s.newID(n), stored.Note+", and its pieces can't be used, because "+why
			s.is.Checkpoints[n.Checkpoint.Name] = entry{stored.ID, s.is.Checkpoints[n.Checkpoint.Name].Fingerprint}
		}
	}
	for id, all := range splits {
		if n := &s.graph.Nodes[id]; n.Connector != nil {
			sizes := make([]int64, len(all))
			for i := range all {
				sizes[i] = all[i].Bytes
			}
			s.is.Sizes[sizesKey(n)] = sizes
		}
	}
	s.earlier.Record = s.is.encode()
}
