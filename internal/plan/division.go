package plan

import "fmt"

// Division says how the input of one stage is divided among its tasks. It is the compact form in which tasks are logged: it refers to the
// job's splits, and does not repeat them.
type Division struct {
	Stage       int
	Shares      []Share // by task
	FiltersJoin bool    // see Task
	Skew        *Skew   // nil if there is none
}

// Share is what one task reads.
type Share struct {
	// Lo and Hi are the range [Lo, Hi) of splits, items or partitions. A task reads one split, or none if the source is empty.
	Lo, Hi int64
	Weight float64 // see Task
	Sample *Sample // nil if the task reads all of its split
}

// Sample is a part of a split.
type Sample struct {
	Ranges []SampleRange
	OneIn  int   // see Split
	Bytes  int64 // likewise
}

// SampleRange is a range of bytes in one of a split's files.
type SampleRange struct {
	File           int // index into Split.Files
	Offset, Length int64
}

// Of returns the split that reads the sample. Its ranges must be within the whole split.
func (s *Sample) Of(whole *Split) Split {
	out := Split{OneIn: s.OneIn, Bytes: s.Bytes}
	for _, r := range s.Ranges {
		f := whole.Files[r.File]
		f.Offset, f.Length = r.Offset, r.Length
		out.Files = append(out.Files, f)
	}
	return out
}

func (s *Sample) within(whole *Split) bool {
	for _, r := range s.Ranges {
		if r.File < 0 || r.File >= len(whole.Files) {
			return false
		}
		if f := &whole.Files[r.File]; r.Offset < f.Offset || r.Length < 0 || r.Length > f.Length-(r.Offset-f.Offset) {
			return false
		}
	}
	return true
}

// Tasks returns the tasks of the division's stage. Splits are those of its root. It fails unless the tasks read the stage's input once and in
// order. A sampling stage may leave out partitions.
func (d *Division) Tasks(s *Spec, splits []Split) ([]Task, error) {
	total, gaps := int64(s.Partitions), s.Sampled && !s.Rule.Kind.ReadsSource()
	if s.Rule.Kind == EqualItems {
		total = s.Rule.Items
	} else if s.Rule.Kind.ReadsSource() {
		total = int64(len(splits))
	}
	tasks, next := make([]Task, len(d.Shares)), int64(0)
	for i, share := range d.Shares {
		if share.Lo < next || share.Lo > next && !gaps || share.Hi > total || share.Hi < share.Lo || share.Hi == share.Lo && (total > 0 || i > 0) {
			return nil, fmt.Errorf("stage %d, task %d reads [%d, %d) of %d, after %d", s.ID, i, share.Lo, share.Hi, total, next)
		}
		t := &tasks[i]
		*t, next = Task{Stage: s.ID, Index: i, Weight: share.Weight, FiltersJoin: d.FiltersJoin}, share.Hi
		switch count := share.Hi - share.Lo; {
		case !s.Rule.Kind.ReadsSource():
			t.Lo, t.Hi = int(share.Lo), int(share.Hi)
		case s.Rule.Kind == EqualItems || count == 0:
			t.Split = &Split{First: share.Lo, Count: count, Bytes: MulCapped(count, s.Rule.ItemBytes)}
		case count > 1:
			return nil, fmt.Errorf("stage %d, task %d reads %d splits", s.ID, i, count)
		case share.Sample == nil:
			t.Split = &splits[i]
		case s.Sampled && share.Sample.within(&splits[i]):
			t.Split = new(share.Sample.Of(&splits[i]))
		default:
			return nil, fmt.Errorf("stage %d, task %d can't read this sample of its split", s.ID, i)
		}
	}
	if len(tasks) == 0 || next < total && !gaps {
		return nil, fmt.Errorf("the %d tasks of stage %d read %d of %d splits, items or partitions", len(tasks), s.ID, next, total)
	}
	return tasks, nil
}
