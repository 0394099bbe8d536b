package plan

import "slices"

// A sampling stage reads a sample of its root. Of each split of files it reads evenly spread pieces of a fixed size. If the files consist of
// blocks, most pieces would have no block's middle, so the reader takes runs of records of about the same size. Of an exchange whose
// partitions are alike it reads some whole partitions. It reads everything if that is at most wholeBytes.
const (
	samples     = 8
	sampleBytes = 256 << 10
	wholeBytes  = 4 << 20
)

// Sampled returns what a sampling stage reads of the splits of a source, by split.
func Sampled(splits []Split) []Split {
	out := make([]Split, len(splits))
	for i := range splits {
		out[i] = sampled(&splits[i])
	}
	return out
}

// sampled returns a split with pieces of another one, in their order. A file that can only be read from its beginning stays whole. So do
// items, which can't be skipped without making them.
func sampled(s *Split) Split {
	if len(s.Files) > 0 && s.Files[0].Blocks {
		return sampledBlocks(s)
	}
	var total int64 // of what can be cut
	for i := range s.Files {
		if f := &s.Files[i]; !f.Whole {
			total = addCapped(total, f.Length)
		}
	}
	if s.Bytes <= wholeBytes || total <= samples*sampleBytes {
		return *s
	}
	out := Split{Bytes: max(s.Bytes-total, 0)}
	var at int64 // how much of total is before the file
	for i := range s.Files {
		f := &s.Files[i]
		if f.Whole {
			out.Files = append(out.Files, *f)
			continue
		}
		for k := range int64(samples) {
			start := total / samples * k
			lo, hi := max(start, at), min(start+sampleBytes, addCapped(at, f.Length))
			if lo < hi {
				piece := *f
				piece.Offset, piece.Length = f.Offset+lo-at, hi-lo
				out.Files = append(out.Files, piece)
				out.Bytes = addCapped(out.Bytes, hi-lo)
			}
		}
		at = addCapped(at, f.Length)
	}
	return out
}

// sampledBlocks returns a split that the reader samples by itself.
func sampledBlocks(s *Split) Split {
	out := *s
	if s.Bytes > wholeBytes {
		out.OneIn = int(s.Bytes / (samples * sampleBytes))
		out.Bytes = s.Bytes / int64(out.OneIn)
	}
	return out
}

// sampleTasks makes one task for the sample of each split.
func sampleTasks(s *Stage, splits []Split) []Task {
	sampled := Sampled(splits)
	tasks := make([]Task, len(splits))
	for i := range tasks {
		tasks[i] = Task{Stage: s.ID, Index: i, Split: &sampled[i]}
		if read := sampled[i].Bytes; read < splits[i].Bytes {
			tasks[i].Weight = float64(splits[i].Bytes) / float64(read)
		}
	}
	return tasks
}

// pieceSampleTasks makes the tasks that sample a checkpoint. A large piece has a task to itself, which reads one row in Task.Weight: see SampleRows.
func pieceSampleTasks(s *Stage, bytes []int64) []Task {
	tasks := rangeTasks(s, bytes, s.Partitions, wholeBytes)
	for i := 0; bytes != nil && i < len(tasks); i++ {
		if size := sum(bytes[tasks[i].Lo:tasks[i].Hi]); size > wholeBytes {
			tasks[i].Weight = float64(size) / (samples * sampleBytes)
		}
	}
	return tasks
}

// SampleRows returns the runs of rows [from, to) that a task reads of a piece with that many rows. They depend on nothing else.
func (t *Task) SampleRows(rows int64) (runs [][2]int64) {
	if t.Weight <= 1 || rows < samples {
		return [][2]int64{{0, rows}}
	}
	length := max(int64(float64(rows/samples)/t.Weight), 1)
	for k := range int64(samples) {
		runs = append(runs, [2]int64{rows / samples * k, rows/samples*k + length})
	}
	return runs
}

// WriterStage returns the number of the stage that writes an exchange with the records that s reads. It is s, or the stage of which s reads
// a sample. If a join can run in two ways, both stages belong to the same one.
func WriterStage(stages []Stage, s *Stage, exchange int) int {
	return slices.IndexFunc(stages, func(w Stage) bool {
		return w.Root == s.Root && !w.Sampled && slices.Contains(w.Outputs, exchange) && slices.Equal(w.If, s.If)
	})
}

// evenlySpread reports whether records are spread over the partitions that a stage reads without regard to their order, so that some partitions
// represent all.
func evenlySpread(g *Graph, s *Stage) bool {
	for _, x := range s.Inputs(g) {
		if p := g.Nodes[x].Exchange.Partitioning; p != ByHash && p != ByRow {
			return false
		}
	}
	return true
}

// spacedTasks reads partitions at even distances.
func spacedTasks(s *Stage) []Task {
	tasks := make([]Task, samples)
	for i := range tasks {
		p := i * s.Partitions / samples
		tasks[i] = Task{Stage: s.ID, Index: i, Lo: p, Hi: p + 1, Weight: float64(s.Partitions) / samples}
	}
	return tasks
}

// Writer is the name that 1.0 had.
//
// Deprecated: Use [WriterStage].
func Writer(stages []Stage, s *Stage, exchange int) int { return WriterStage(stages, s, exchange) }
