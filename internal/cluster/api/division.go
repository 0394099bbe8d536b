package api

import (
	"math"
	"slices"

	"fletch/internal/base/plan"
)

// DivisionOf returns the message for the tasks of a stage.
func DivisionOf(d *plan.Division) *Division {
	m := &Division{Stage: narrow(d.Stage), FiltersJoin: d.FiltersJoin, SkipsTransfers: d.SkipsTransfers, Skew: SkewOf(d.Skew)}
	end := int64(0)
	for task, s := range d.Shares {
		m.Lengths, m.Gaps, m.Weights, end = append(m.Lengths, s.Hi-s.Lo), append(m.Gaps, s.Lo-end), append(m.Weights, s.Weight), s.Hi
		m.CutCounts, m.Cuts = append(m.CutCounts, int64(len(s.Cuts))), append(m.Cuts, s.Cuts...)
		if s.Stripes > 0 {
			m.Stripes = append(m.Stripes, &Division_Stripes{Share: narrow(task), Input: narrow(s.Input), Count: narrow(s.Stripes)})
		}
		if s.Sample == nil {
			continue
		}
		sample := &Division_Sample{Task: narrow(task), OneIn: narrow(s.Sample.OneIn), Bytes: s.Sample.Bytes}
		for _, r := range s.Sample.Ranges {
			sample.Files, sample.Offsets, sample.Lengths = append(sample.Files, narrow(r.File)), append(sample.Offsets, r.Offset), append(sample.Lengths, r.Length)
		}
		m.Samples = append(m.Samples, sample)
	}
	m.Gaps, m.Weights, m.CutCounts = unlessZero(m.Gaps), unlessZero(m.Weights), unlessZero(m.CutCounts)
	return m
}

// unlessZero returns a column, or nil if it has only zeros.
func unlessZero[T int64 | float64](column []T) []T {
	if slices.ContainsFunc(column, func(v T) bool { return v != 0 }) {
		return column
	}
	return nil
}

// Plan returns the division in a message. Whether it fits its stage is left to plan.Division.Tasks.
func (m *Division) Plan() (plan.Division, error) {
	c := &checker{message: "Division"}
	tasks, gaps, weights := len(m.GetLengths()), m.GetGaps(), m.GetWeights()
	if len(gaps) > 0 && len(gaps) != tasks || len(weights) > 0 && len(weights) != tasks {
		c.fail("it has %d tasks, %d gaps and %d weights", tasks, len(gaps), len(weights))
	}
	skew, err := m.GetSkew().Plan()
	if c.keep(err); !c.count("tasks", tasks, maxTasks) || c.err != nil {
		return plan.Division{}, c.err
	}
	d := plan.Division{Stage: c.index("its stage", m.GetStage(), maxNodes), Shares: make([]plan.Share, tasks), Skew: skew}
	d.FiltersJoin, d.SkipsTransfers = m.GetFiltersJoin(), m.GetSkipsTransfers()
	end := int64(0)
	for i, length := range m.GetLengths() {
		s := &d.Shares[i]
		if s.Lo = end; len(gaps) > 0 {
			s.Lo = plan.AddCapped(end, c.size("a gap", gaps[i]))
		}
		if len(weights) > 0 {
			s.Weight = c.weight(weights[i])
		}
		s.Hi = plan.AddCapped(s.Lo, c.size("a length", length))
		end = s.Hi
	}
	c.cuts(d.Shares, m.GetCutCounts(), m.GetCuts())
	for _, s := range m.GetStripes() {
		if share := c.index("the share of stripes", s.GetShare(), tasks); c.err == nil {
			d.Shares[share].Input, d.Shares[share].Stripes = c.index("the input of stripes", s.GetInput(), 2), c.index("stripes", s.GetCount(), maxTasks)
		}
	}
	c.count("tasks", d.Len(plan.CoalescedPartitions), maxTasks)
	for _, sample := range m.GetSamples() {
		if task := c.index("the task of a sample", sample.GetTask(), tasks); c.err == nil {
			d.Shares[task].Sample = c.sample(sample)
		}
	}
	return d, c.err
}

// cuts gives each share its count of cuts.
func (c *checker) cuts(shares []plan.Share, counts, cuts []int64) {
	if !c.count("cuts", len(cuts), maxTasks) {
		return
	}
	for i, n := range counts {
		if i >= len(shares) || n < 0 || n > int64(len(cuts)) {
			c.fail("its cuts don't fit its shares")
			return
		}
		for _, cut := range cuts[:n] {
			shares[i].Cuts = append(shares[i].Cuts, c.size("a cut", cut))
		}
		cuts = cuts[n:]
	}
}

func (c *checker) sample(m *Division_Sample) *plan.Sample {
	s := &plan.Sample{OneIn: c.index("a sample", m.GetOneIn(), math.MaxInt32), Bytes: c.size("a sample's size", m.GetBytes())}
	if n := len(m.GetFiles()); len(m.GetOffsets()) != n || len(m.GetLengths()) != n {
		c.fail("a sample has %d files, %d offsets and %d lengths", n, len(m.GetOffsets()), len(m.GetLengths()))
		return s
	}
	for i, file := range m.GetFiles() {
		s.Ranges = append(s.Ranges, plan.SampleRange{
			File: c.index("a file", file, math.MaxInt32), Offset: c.size("an offset", m.GetOffsets()[i]), Length: c.size("a length", m.GetLengths()[i]),
		})
	}
	return s
}

// weight returns w unless it is negative or not finite.
func (c *checker) weight(w float64) float64 {
	if !(w >= 0) || math.IsInf(w, 1) {
		c.fail("its weight is %v", w)
	}
	return w
}
