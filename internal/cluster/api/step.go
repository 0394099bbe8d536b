package api

import (
	"maps"
	"slices"

	"fletch/internal/base/plan"
)

// ListingOf returns the message for what a list step has found.
func ListingOf(l plan.Listing) *Listing {
	m := &Listing{Splits: SplitsOf(l.Splits), Earlier: earlierOf(l.Earlier), Progress: progressOf(l.Progress)}
	for _, node := range slices.Sorted(maps.Keys(l.Found)) {
		m.Found = append(m.Found, &NodeFound{Node: narrow(node), Found: foundOf(l.Found[node])})
	}
	return m
}

// Plan returns the contents of a message.
func (m *Listing) Plan() (l plan.Listing, err error) {
	c := &checker{message: "Listing"}
	l.Found, l.Earlier, l.Progress = map[int]plan.Found{}, c.earlier(m.GetEarlier()), c.progress(m.GetProgress())
	for _, f := range m.GetFound() {
		l.Found[c.index("a source", f.GetNode(), maxNodes)] = c.found(f.GetFound())
	}
	l.Splits, err = PlanSplits(m.GetSplits())
	c.keep(err)
	return l, c.err
}

// PlanListing returns what a list step has found. If that has a Progress, it gets the step's warnings.
func (m *StepResult) PlanListing() (plan.Listing, error) {
	l, err := m.GetListing().Plan()
	if l.Progress != nil {
		l.Progress.Warnings = keptWarnings(m.GetWarnings())
	}
	return l, err
}

func foundOf(f plan.Found) *Found {
	return &Found{
		Files: int64(f.Files), Bytes: f.Bytes, LeftOut: int64(f.LeftOut), Example: []byte(f.Example),
		Consumed: int64(f.Consumed), Adopted: int64(f.Adopted), Consumes: []byte(f.Consumes),
		Waiting: int64(f.Waiting), From: []byte(f.From), To: []byte(f.To), Layout: []byte(f.Layout),
	}
}

func (c *checker) found(m *Found) plan.Found {
	return plan.Found{
		Files: int(c.size("a number of files", m.GetFiles())), Bytes: c.size("the files' size", m.GetBytes()),
		LeftOut: int(c.size("a number of names", m.GetLeftOut())), Example: string(m.GetExample()),
		Consumed: int(c.size("a number of files", m.GetConsumed())), Adopted: int(c.size("a number of files", m.GetAdopted())), Consumes: string(m.GetConsumes()),
		Waiting: int(c.size("a number of files", m.GetWaiting())), From: string(m.GetFrom()), To: string(m.GetTo()), Layout: string(m.GetLayout()),
	}
}

// PartsOf returns the messages for the parts of sinks, in their order.
func PartsOf(bySink map[int][]plan.Part) (list []*Part) {
	for _, sink := range slices.Sorted(maps.Keys(bySink)) {
		list = append(list, partsOf(bySink[sink])...)
	}
	return list
}

// PlanParts returns the parts in messages, by sink.
func PlanParts(list []*Part) (map[int][]plan.Part, error) {
	c, bySink := &checker{message: "Part"}, map[int][]plan.Part{}
	for _, m := range list {
		p := c.part(m)
		bySink[p.Sink] = append(bySink[p.Sink], p)
	}
	return bySink, c.err
}

// SplitsOf returns the messages for splits, in the order of the nodes, so that equal splits give equal bytes.
func SplitsOf(splits map[int][]plan.Split) []*NodeSplits {
	var out []*NodeSplits
	for _, node := range slices.Sorted(maps.Keys(splits)) {
		out = append(out, &NodeSplits{Node: narrow(node), Splits: EachAt(splits[node], SplitOf)})
	}
	return out
}

// PlanSplits returns the splits in messages, by node.
func PlanSplits(list []*NodeSplits) (map[int][]plan.Split, error) {
	out := make(map[int][]plan.Split, len(list))
	for _, m := range list {
		splits := make([]plan.Split, len(m.GetSplits()))
		for i, s := range m.GetSplits() {
			split, err := s.Plan()
			if err != nil {
				return nil, err
			}
			splits[i] = *split
		}
		out[int(m.GetNode())] = splits
	}
	return out, nil
}
