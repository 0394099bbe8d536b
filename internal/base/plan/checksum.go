package plan

import "slices"

// Checksum identifies some rows, so that two executions of a job's functions can be compared. It is the function
// x*Scale + Sum modulo 2^64, and checksums are composed as functions. So the checksum of a dataset does not depend on
// how its rows were divided among batches and tasks. Scale is a power of an odd number if the order of the rows counts,
// and one if it does not.
//
// The zero value stands for rows that were not hashed. Whatever is composed with it is unknown too.
type Checksum struct {
	Sum   uint64 `json:"sum,string"`
	Scale uint64 `json:"scale,string"`
}

// checksumBase is 5 modulo 8, so its powers repeat as late as possible. It is part of the format of checkpoints.
const checksumBase = 0x9e3779b97f4a7c15

// NoRows returns the checksum of no rows.
func NoRows() Checksum { return Checksum{Scale: 1} }

// Known reports whether all rows were hashed.
func (c Checksum) Known() bool { return c.Scale != 0 }

// Then returns the checksum of the rows of c, followed by those of next.
func (c Checksum) Then(next Checksum) Checksum {
	if !c.Known() || !next.Known() {
		return Checksum{}
	}
	return Checksum{Sum: c.Sum*next.Scale + next.Sum, Scale: c.Scale * next.Scale}
}

// ChecksumOf returns the checksum of rows with the given hashes.
func ChecksumOf(hashes []uint64, ordered bool) Checksum {
	sum, scale := uint64(0), uint64(1)
	if !ordered {
		for _, h := range hashes {
			sum += h
		}
		return Checksum{Sum: sum, Scale: scale}
	}
	for _, h := range hashes {
		sum = sum*checksumBase + h
		scale *= checksumBase
	}
	return Checksum{Sum: sum, Scale: scale}
}

// Dataset names the records that a checksum covers: those that are written to an exchange, or those of a fork.
type Dataset struct {
	Node int `json:"node"`
	// Fork is set for the records that leave the node, which lead to a checkpoint and also to something else.
	Fork bool `json:"fork,omitempty"`
}

// Summed is a dataset, or a task's part of it, with its checksum.
type Summed struct {
	Dataset
	Checksum
}

// Checksums has at most one entry for each dataset. Its methods don't change it.
type Checksums []Summed

func (all Checksums) index(d Dataset) int {
	return slices.IndexFunc(all, func(s Summed) bool { return s.Dataset == d })
}

// Has reports whether there is an entry for a dataset.
func (all Checksums) Has(d Dataset) bool { return all.index(d) >= 0 }

// Of returns the checksum of a dataset, which is unknown if there is no entry.
func (all Checksums) Of(d Dataset) Checksum {
	if i := all.index(d); i >= 0 {
		return all[i].Checksum
	}
	return Checksum{}
}

// Only returns the entries of some datasets.
func (all Checksums) Only(wanted func(Dataset) bool) (some Checksums) {
	for _, s := range all {
		if wanted(s.Dataset) {
			some = append(some, s)
		}
	}
	return some
}

// Or adds the entries of other for the datasets that have none.
func (all Checksums) Or(other Checksums) Checksums {
	return slices.Concat(all, other.Only(func(d Dataset) bool { return !all.Has(d) }))
}

// Then returns the checksums of each dataset's rows, followed by those in next.
func (all Checksums) Then(next Checksums) Checksums {
	both := all.Or(next)
	for i, s := range all {
		if next.Has(s.Dataset) {
			both[i].Checksum = s.Then(next.Of(s.Dataset))
		}
	}
	return both
}

// Conflict returns a dataset for which both lists know a checksum, and not the same one.
func (all Checksums) Conflict(other Checksums) (_ Dataset, found bool) {
	for _, s := range all {
		theirs := other.Of(s.Dataset)
		if s.Known() && theirs.Known() && theirs != s.Checksum {
			return s.Dataset, true
		}
	}
	return Dataset{}, false
}

// Ranked returns checksums as a checkpoint stores them. Each node is replaced by its index among the checkpoint's
// ancestors, because the numbers of nodes change with other parts of the job. Other nodes are left out.
func (all Checksums) Ranked(ancestors []int) (stored Checksums) {
	for _, s := range all {
		if rank, found := slices.BinarySearch(ancestors, s.Node); found && s.Known() {
			s.Node = rank
			stored = append(stored, s)
		}
	}
	return stored
}

// Unranked undoes Ranked.
func (all Checksums) Unranked(ancestors []int) (current Checksums) {
	for _, s := range all {
		if s.Node >= 0 && s.Node < len(ancestors) {
			s.Node = ancestors[s.Node]
			current = append(current, s)
		}
	}
	return current
}

// SealedChecksums returns the checksums in the seal that an earlier run has left of a checkpoint, by the nodes of this
// graph. That must be reordered for the stages, because a spare exchange has a rank only if it is connected.
func SealedChecksums(g *Graph, checkpoint int) Checksums {
	stored := g.StoredOf(checkpoint)
	if stored == nil || stored.Seal == nil || len(stored.Seal.Checksums) == 0 {
		return nil
	}
	return stored.Seal.Checksums.Unranked(g.Ancestors(checkpoint))
}
