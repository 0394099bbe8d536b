package plan

import (
	"errors"
	"fmt"
	"slices"
)

// Division says how the input of one stage is divided among its tasks. It is the compact form in which tasks are logged: it refers to the
// job's splits, and does not repeat them.
type Division struct {
	Stage          int
	Shares         []Share // in the order of the tasks
	FiltersJoin    bool    // see Task
	SkipsTransfers uint64  // likewise
	Skew           *Skew   // nil if there is none
}

// Share is what one task reads, or the tasks that read the slices of one split or the stripes of one partition.
type Share struct {
	// Lo and Hi are the range [Lo, Hi) of splits, items or partitions. A task reads one split, or none if the source is empty.
	Lo, Hi int64
	Weight float64 // see Task
	Sample *Sample // nil if the task reads all of its split
	// Cuts increase. For CoalescedPartitions they are those of Coalesced. For SlicedSplits they are offsets in the split, each of whose slices
	// is a task.
	Cuts []int64
	// Stripes is the number of tasks that share the Input of a hot partition, or zero.
	Stripes, Input int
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
	tasks, next, sliceBytes := make([]Task, 0, len(d.Shares)), int64(0), d.sliceBytes(s.Rule.Kind, splits)
	for i := range d.Shares {
		share := &d.Shares[i]
		if share.Lo < next || share.Lo > next && !gaps || share.Hi > total || share.Hi < share.Lo || share.Hi == share.Lo && (total > 0 || i > 0) {
			return nil, fmt.Errorf("stage %d, task %d reads [%d, %d) of %d, after %d", s.ID, i, share.Lo, share.Hi, total, next)
		}
		var err error
		like := Task{Stage: s.ID, Index: len(tasks), Weight: share.Weight, SliceBytes: sliceBytes}
		like.FiltersJoin, like.SkipsTransfers = d.FiltersJoin, d.SkipsTransfers
		if tasks, err = share.appendTasks(tasks, like, s, splits); err != nil {
			return nil, fmt.Errorf("stage %d, task %d %w", s.ID, i, err)
		}
		next = share.Hi
	}
	if len(tasks) == 0 || next < total && !gaps {
		return nil, fmt.Errorf("the %d tasks of stage %d read %d of %d splits, items or partitions", len(tasks), s.ID, next, total)
	}
	return tasks, nil
}

// sliceBytes returns Task.SliceBytes. The formula must not change: tasks whose masters disagreed about it could read a row twice.
func (d *Division) sliceBytes(rule RuleKind, splits []Split) (length int64) {
	if rule != SlicedSplits {
		return 0
	}
	for i := range splits {
		length = AddCapped(length, splits[i].Length())
	}
	return length / int64(max(d.Len(rule), 1))
}

// Len returns the number of tasks.
func (d *Division) Len(rule RuleKind) (n int) {
	for i := range d.Shares {
		if n += max(d.Shares[i].Stripes, 1); rule == SlicedSplits {
			n += len(d.Shares[i].Cuts)
		}
	}
	return n
}

// appendTasks appends the tasks of a share, which is within the stage's input. They are like t.
func (share *Share) appendTasks(tasks []Task, t Task, s *Spec, splits []Split) ([]Task, error) {
	switch count, kind := share.Hi-share.Lo, s.Rule.Kind; {
	case kind == CoalescedPartitions && share.Stripes > 0:
		if count != 1 || share.Input < 0 || share.Input >= min(len(s.Inputs), len(s.Rule.Striped)) || !s.Rule.Striped[share.Input] {
			return nil, errors.New("can't read these stripes")
		}
		for i := range share.Stripes {
			t.Index, t.Lo, t.Hi, t.Coalesced = len(tasks), int(share.Lo), int(share.Hi), &Coalesced{Stripe: Stripe{share.Input, i, share.Stripes}}
			tasks = append(tasks, t)
		}
		return tasks, nil
	case kind == CoalescedPartitions:
		t.Lo, t.Hi, t.Coalesced = int(share.Lo), int(share.Hi), &Coalesced{}
		for _, cut := range share.Cuts {
			t.Coalesced.Cuts = append(t.Coalesced.Cuts, int(cut))
		}
		if slices.ContainsFunc(Runs(&t), func(r Run) bool { return r.Lo >= r.Hi }) {
			return nil, errors.New("has runs that are not in order")
		}
	case !kind.ReadsSource():
		t.Lo, t.Hi = int(share.Lo), int(share.Hi)
	case kind == EqualItems || count == 0:
		t.Split = &Split{First: share.Lo, Count: count, Bytes: MulCapped(count, s.Rule.ItemBytes)}
	case count > 1:
		return nil, fmt.Errorf("reads %d splits", count)
	case kind == SlicedSplits:
		parts := splits[share.Lo].Slices(share.Cuts)
		if parts == nil {
			return nil, errors.New("can't read these slices of its split")
		}
		for i := range parts {
			t.Index, t.Split, t.Lo, t.Hi = len(tasks), &parts[i], int(share.Lo), int(share.Hi)
			tasks = append(tasks, t)
		}
		return tasks, nil
	case share.Sample == nil:
		t.Split = &splits[share.Lo]
	case s.Sampled && share.Sample.within(&splits[share.Lo]):
		t.Split = new(share.Sample.Of(&splits[share.Lo]))
	default:
		return nil, errors.New("can't read this sample of its split")
	}
	return append(tasks, t), nil
}

// Skew describes a partition that is much larger than the others that a stage reads. One task reads all of it, and the job waits for that
// task.
type Skew struct {
	Partition int   `json:"partition"`
	Bytes     int64 `json:"bytes"`
	MeanBytes int64 `json:"mean_bytes"` // of all partitions
}
