package ledger

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// Reading is a file whose rows an output accounts for.
type Reading struct {
	// Input is the file as its entry has recorded it. If it was neither consumed nor loaded, no known run has read it.
	Input
	Entry *Entry
	// Names has the file under each name that it has had, the latest last. It lacks those that other files have taken.
	Names []Input
}

// IsRead reports whether the file's rows are those of its entry.
func (r *Reading) IsRead() bool { return r.Use == Consumed || r.Use == Loaded }

// Readings says which runs have read which files, and where these have moved since.
type Readings struct {
	All    []*Reading // in the order of their entries
	ByName map[string][]*Reading
}

// SharesPosition reports whether an entry is of a job, or of one with the same position in files, as after a rename.
func (h *History) SharesPosition(e *Entry, job string) bool {
	own, reads := h.positions[job]
	its, alsoReads := h.positions[e.Job]
	return e.Job == job || reads && alsoReads && own == its
}

// Readings returns those of a job's position, and of all untracked loads. It leaves out the lookup tables of
// tracked runs.
func (h *History) Readings(job string) *Readings {
	all := &Readings{ByName: map[string][]*Reading{}}
	for _, e := range h.Entries {
		if h.fates[e] == Undone || e.compacts() {
			continue
		}
		if e.Replaces {
			all = &Readings{ByName: map[string][]*Reading{}}
		}
		if e.IsUntracked() || h.SharesPosition(e, job) {
			all.add(e)
		}
	}
	return all
}

func (all *Readings) add(e *Entry) {
	if e.IsUntracked() && e.Repair == "" { // it takes no name from another run
		for _, in := range e.Inputs {
			r := all.begin(e, in)
			r.Names, all.ByName[in.Name] = []Input{in}, append(all.ByName[in.Name], r)
		}
		return
	}
	// First, because rotated files take each other's names within one entry.
	former := make([][]*Reading, len(e.Inputs))
	for i, in := range e.Inputs {
		former[i] = slices.Clone(all.ByName[cmp.Or(in.Was, in.Name)])
	}
	replaced := map[*Reading]bool{}
	for i, in := range e.Inputs {
		if in.Use != Consumed && !e.IsUntracked() {
			continue
		}
		r := all.begin(e, in)
		for _, was := range former[i] {
			if e.redoes(was) || was.Use == Skipped && e.Repair != "" {
				replaced[was] = true
				for _, name := range slices.Clone(was.Names) {
					all.name(name, r)
				}
			}
		}
		all.name(in, r)
	}
	for i, in := range e.Inputs {
		switch {
		case in.Use == Consumed || in.Use == Loaded:
		case len(former[i]) > 0:
			all.name(in, former[i]...)
		case len(all.ByName[in.Was]) > 0: // it is a copy of a file of this entry
			all.name(in, slices.Clone(all.ByName[in.Was])...)
		default:
			r := all.begin(e, in)
			if in.Was != "" { // no entry names the original
				all.name(Input{Name: in.Was}, r)
			}
			all.name(in, r)
		}
	}
	if e.Repair == plan.Redo {
		all.remove(func(r *Reading) bool { return replaced[r] || e.redoes(r) })
	}
}

func (all *Readings) begin(e *Entry, in Input) *Reading {
	r := &Reading{Input: in, Entry: e}
	all.All = append(all.All, r)
	return r
}

func (e *Entry) redoes(r *Reading) bool {
	return r.IsRead() && slices.Contains(e.Redoes, r.Entry.Commit)
}

// name gives some readings a name. Those of another version of the file lose it, except to a full load, which may read
// the same lookup table each night.
func (all *Readings) name(in Input, owners ...*Reading) {
	others := slices.DeleteFunc(all.ByName[in.Name], func(r *Reading) bool {
		if in.Use == Loaded && !slices.Contains(owners, r) {
			return false
		}
		before := len(r.Names)
		r.Names = slices.DeleteFunc(r.Names, func(was Input) bool {
			changed := was.Size != in.Size || was.Version != in.Version
			return was.Name == in.Name && (changed || slices.Contains(owners, r))
		})
		return len(r.Names) < before
	})
	for _, r := range owners {
		r.Names = append(r.Names, in)
	}
	all.ByName[in.Name] = append(others, owners...)
}

func (all *Readings) remove(matches func(*Reading) bool) {
	all.All = slices.DeleteFunc(all.All, func(r *Reading) bool {
		if !matches(r) {
			return false
		}
		for _, in := range r.Names {
			all.ByName[in.Name] = slices.DeleteFunc(all.ByName[in.Name], matches)
		}
		return true
	})
}
