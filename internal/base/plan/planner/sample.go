package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// Sampled returns what a sampling stage reads of the splits of a source, by split.
func Sampled(s plan.Sampling, splits []plan.Split) []plan.Split {
	out := make([]plan.Split, len(splits))
	for i := range splits {
		out[i] = splits[i]
		if sample := sampleOf(s, &splits[i]); sample != nil {
			out[i] = sample.Of(&splits[i])
		}
	}
	return out
}

// sampleOf returns evenly spread runs of a split's bytes, in their order, or nil if all of it is read. A file that can only be read from its
// beginning stays whole.
func sampleOf(s plan.Sampling, split *plan.Split) *plan.Sample {
	runs := int64(s.Runs)
	if split.Bytes <= s.WholeBytes {
		return nil
	}
	if len(split.Files) > 0 && split.Files[0].Blocks {
		return sampleOfBlocks(split, max(split.Bytes/(runs*s.RunBytes), 1))
	}
	var total int64 // of what can be cut
	for i := range split.Files {
		if f := &split.Files[i]; !f.Whole {
			total = plan.AddCapped(total, f.Length)
		}
	}
	if total <= runs*s.RunBytes {
		return nil
	}
	out := &plan.Sample{Bytes: max(split.Bytes-total, 0)}
	var at int64 // how much of total is before the file
	for i := range split.Files {
		f := &split.Files[i]
		if f.Whole {
			out.Ranges = append(out.Ranges, plan.SampleRange{File: i, Offset: f.Offset, Length: f.Length})
			continue
		}
		for k := range runs {
			start := total / runs * k
			if lo, hi := max(start, at), min(start+s.RunBytes, plan.AddCapped(at, f.Length)); lo < hi {
				out.Ranges = append(out.Ranges, plan.SampleRange{File: i, Offset: f.Offset + lo - at, Length: hi - lo})
				out.Bytes = plan.AddCapped(out.Bytes, hi-lo)
			}
		}
		at = plan.AddCapped(at, f.Length)
	}
	return out
}

// sampleOfBlocks returns a sample that the reader takes by itself, because most runs of bytes would contain no block's middle.
func sampleOfBlocks(split *plan.Split, oneIn int64) *plan.Sample {
	out := &plan.Sample{OneIn: int(oneIn), Bytes: split.Bytes / oneIn}
	for i, f := range split.Files {
		out.Ranges = append(out.Ranges, plan.SampleRange{File: i, Offset: f.Offset, Length: f.Length})
	}
	return out
}

// evenlySpread reports whether records are spread over the partitions that a stage reads without regard to their order, so that some partitions
// represent all.
func evenlySpread(g *plan.Graph, s *plan.Stage) bool {
	for _, x := range s.Inputs(g) {
		if p := g.Nodes[x].Exchange.Partitioning; p != plan.ByHash && p != plan.ByRow {
			return false
		}
	}
	return !slices.ContainsFunc(s.Nodes, func(id int) bool { return g.Nodes[id].Enumerates() }) // each partition gets a range of numbers
}
