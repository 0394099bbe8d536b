package parquetio

import (
	"sort"

	"fletch/format/internal/parquet"
	"fletch/internal/base/plan"
)

// blockBytes is the size of a block. A larger row group is divided into blocks with equal row counts, so that the tasks of a file with a single
// row group have equal parts of it. A smaller one is a block.
const blockBytes = 4 << 20

// smallBlockBytes replaces it for small slices, unless something stored depends on where they end.
const smallBlockBytes = 64 << 10

// A file with manyGroups has work for each of its splits even if groups of up to wholeGroupBytes are not divided.
const manyGroups, wholeGroupBytes = 8, 64 << 20

// rowsOf returns the rows of a group that belong to the scan. The tasks that divide a group all need its
// dictionaries and the pages at their boundaries, which for some writers is all of it.
func (s *scan) rowsOf(g *parquet.Group) rows {
	if len(s.file.footer.Groups) >= manyGroups && g.Bytes <= min(s.pushdown.RealignBytes, wholeGroupBytes) {
		return rowsIn(g, s.file.in, wholeGroupBytes)
	}
	if slice := s.pushdown.RealignBytes; slice > 0 && slice < blockBytes { // some would get no block
		return rowsIn(g, s.file.in, smallBlockBytes)
	}
	return rowsIn(g, s.file.in, blockBytes)
}

// sharedFraction returns about how much of a group each of the tasks has that read it at the same time, or zero. Two
// tasks reach a small group at different times, as it ends the rows of one and begins those of the other.
func (s *scan) sharedFraction(g *parquet.Group) float64 {
	if s.file.shared == nil || g.Bytes <= s.file.in.Length || s.rowsOf(g) == (rows{0, g.Rows}) {
		return 0
	}
	return float64(s.file.in.Length) / float64(g.Bytes)
}

// rowsIn returns the rows of a group whose blocks belong to a range of the file: those whose middle byte is in the range. Ranges that cover
// the file contain each row exactly once, even if the metadata is wrong.
func rowsIn(g *parquet.Group, in plan.FileRange, size int64) rows {
	blocks := max(min(g.Bytes/size, g.Rows), 1)
	middle := func(block int64) int64 {
		return min(g.Start+g.Bytes/blocks*block+g.Bytes/blocks/2, in.Size-1)
	}
	firstRowFrom := func(offset int64) int64 {
		block := int64(sort.Search(int(blocks), func(i int) bool { return middle(int64(i)) >= offset }))
		return g.Rows/blocks*block + min(block, g.Rows%blocks)
	}
	return rows{firstRowFrom(in.Offset), firstRowFrom(in.Offset + in.Length)}
}

// sampler chooses the rows of a sample. See plan.Split.OneIn.
type sampler struct {
	oneIn int64
	runs  int64 // that it has seen
}

func newSampler(split plan.Split) *sampler { return &sampler{oneIn: int64(max(split.OneIn, 1))} }

// runBytes is the size of a run of rows in a sample. Shorter runs would be in more pages, each of which has to be decompressed for its run.
const runBytes = 512 << 10

// choose returns the rows of a group that belong to the sample.
func (s *sampler) choose(g *parquet.Group, within rows) (out spans[int64]) {
	if s.oneIn == 1 {
		return spans[int64]{edges: []int64{within.from, within.to}}
	}
	length := max(g.Rows/max(g.Bytes/runBytes, 1), 1)
	for from := within.from; from < within.to; from += length {
		if s.runs%s.oneIn == s.oneIn/2 {
			out.edges = append(out.edges, from, min(from+length, within.to))
		}
		s.runs++
	}
	return out
}
