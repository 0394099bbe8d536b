package api

import (
	"math"

	"fletch/internal/base/plan"
)

// StagesOf returns the messages for stages.
func StagesOf(stages []plan.Stage) []*Stage { return EachAt(stages, StageOf) }

// PlanStages returns the stages in messages.
func PlanStages(list []*Stage) ([]plan.Stage, error) {
	c := &checker{message: "Stages"}
	if !c.count("stages", len(list), maxNodes) {
		return nil, c.err
	}
	stages := make([]plan.Stage, len(list))
	for i, m := range list {
		s, err := m.Plan()
		if err != nil {
			return nil, err
		}
		stages[i] = *s
	}
	return stages, nil
}

// StageOf returns the message for a stage.
func StageOf(s *plan.Stage) *Stage {
	m := &Stage{
		Id: narrow(s.ID), Root: narrow(s.Root), Nodes: narrowAll(s.Nodes), Outputs: narrowAll(s.Outputs),
		Parents: narrowAll(s.Parents), Partitions: narrow(s.Partitions), Pass: narrow(s.Pass), Thin: s.Sampled, Sides: narrowAll(s.Sides),
		OutputPartitions: narrowAll(s.OutputPartitions), OrderDependent: s.OrderDependent, Loop: narrow(s.Loop), Seals: s.Seals, Grain: s.Grain,
		Ordinals: narrow(s.Ordinals), TransferBytes: s.TransferBytes, PausesFilters: s.PausesFilters,
	}
	for _, operands := range s.JoinTree {
		m.JoinTree = append(m.JoinTree, narrowAll(operands[:])...)
	}
	for _, t := range s.Transfers {
		m.Transfers = append(m.Transfers, &Transfer{From: narrow(t.From), To: narrow(t.To)})
	}
	if f := s.Filter; f != nil {
		m.Filter = &KeyFilter{Exchange: narrow(f.Exchange), MaxBytes: f.MaxBytes}
	}
	for _, c := range s.If {
		m.Conditions = append(m.Conditions, &Condition{Exchange: narrow(c.Exchange), Small: c.Small, Bytes: c.Bytes})
	}
	return m
}

// Plan returns the stage in a message.
func (m *Stage) Plan() (*plan.Stage, error) {
	c := &checker{message: "Stage"}
	if !c.present(m != nil) {
		return nil, c.err
	}
	s := &plan.Stage{
		ID:         c.index("its id", m.GetId(), maxNodes),
		Root:       c.index("its root", m.GetRoot(), maxNodes),
		Nodes:      c.nodes("operators", m.GetNodes()),
		Outputs:    c.nodes("outputs", m.GetOutputs()),
		Parents:    c.nodes("parents", m.GetParents()),
		Partitions: c.index("its partitions", m.GetPartitions(), maxPartitions+1),
		Pass:       c.index("its pass", m.GetPass(), maxNodes),
		Sampled:    m.GetThin(),
		Sides:      c.nodes("sides", m.GetSides()),

		OrderDependent: m.GetOrderDependent(),
		Loop:           c.index("its loop", m.GetLoop(), maxNodes),
		Seals:          m.GetSeals(),
		Grain:          m.GetGrain(),
		Ordinals:       c.index("its ordinals", m.GetOrdinals(), maxTasks+1),
		TransferBytes:  c.size("the limit of its key filters", m.GetTransferBytes()),
		PausesFilters:  m.GetPausesFilters(),
	}
	for operands := c.nodes("operands of joins", m.GetJoinTree()); len(operands) >= 2; operands = operands[2:] {
		s.JoinTree = append(s.JoinTree, [2]int(operands))
	}
	c.count("key filters", len(m.GetTransfers()), maxNodes)
	for _, t := range m.GetTransfers() {
		from, to := c.index("the source of a key filter", t.GetFrom(), maxNodes), c.index("the target of a key filter", t.GetTo(), maxNodes)
		s.Transfers = append(s.Transfers, plan.Transfer{From: from, To: to})
	}
	if have, want := len(m.GetOutputPartitions()), len(s.Outputs); have != want {
		c.fail("there are %d outputs, but %d numbers of partitions", want, have)
	}
	c.count("conditions", len(m.GetConditions()), maxNodes)
	for _, x := range m.GetConditions() {
		exchange := c.index("the exchange of a condition", x.GetExchange(), maxNodes)
		s.If = append(s.If, plan.Condition{Exchange: exchange, Small: x.GetSmall(), Bytes: c.size("the limit of a condition", x.GetBytes())})
	}
	if f := m.GetFilter(); f != nil {
		s.Filter = &plan.KeyFilter{Exchange: c.index("the exchange of a filter", f.GetExchange(), maxNodes), MaxBytes: c.size("a filter's limit", f.GetMaxBytes())}
	}
	for _, n := range m.GetOutputPartitions() {
		s.OutputPartitions = append(s.OutputPartitions, c.index("an output's partitions", n, maxPartitions+1))
	}
	return checked(c, s)
}

// SkewOf returns the message for a skew, or nil.
func SkewOf(s *plan.Skew) *Skew {
	if s == nil {
		return nil
	}
	return &Skew{Partition: narrow(s.Partition), Bytes: s.Bytes, MeanBytes: s.MeanBytes}
}

// Plan returns the skew in a message, or nil.
func (m *Skew) Plan() (*plan.Skew, error) {
	if m == nil {
		return nil, nil
	}
	c := &checker{message: "Skew"}
	s := &plan.Skew{
		Partition: c.index("its partition", m.GetPartition(), maxPartitions),
		Bytes:     c.size("its size", m.GetBytes()),
		MeanBytes: c.size("the mean", m.GetMeanBytes()),
	}
	return s, c.err
}

// TaskOf returns the message for a task.
func TaskOf(t *plan.Task) *Task {
	m := &Task{
		Stage: narrow(t.Stage), Index: narrow(t.Index), Lo: narrow(t.Lo), Hi: narrow(t.Hi), Weight: t.Weight,
		FiltersJoin: t.FiltersJoin, SkipsTransfers: t.SkipsTransfers, SliceBytes: t.SliceBytes, Orders: ordersOf(t.Orders),
	}
	if t.Split != nil {
		m.Split = SplitOf(t.Split)
	}
	if x := t.Coalesced; x != nil {
		m.Coalesced = &Coalesced{Cuts: narrowAll(x.Cuts), StripedInput: narrow(x.Stripe.Input), Stripe: narrow(x.Stripe.Number), Stripes: narrow(x.Stripe.Of)}
	}
	return m
}

// Plan returns the task in a message.
func (m *Task) Plan() (*plan.Task, error) {
	c := &checker{message: "Task"}
	if !c.present(m != nil) {
		return nil, c.err
	}
	limit := maxPartitions
	if m.GetSplit() != nil { // a slice names its split
		limit = maxTasks
	}
	t := &plan.Task{
		Stage:  c.index("its stage", m.GetStage(), maxNodes),
		Index:  c.index("its index", m.GetIndex(), maxTasks),
		Lo:     c.index("its first partition", m.GetLo(), limit+1),
		Hi:     c.index("its last partition", m.GetHi(), limit+1),
		Weight: c.weight(m.GetWeight()),

		FiltersJoin:    m.GetFiltersJoin(),
		SkipsTransfers: m.GetSkipsTransfers(),
		SliceBytes:     c.size("the length of its stage's slices", m.GetSliceBytes()),
		Orders:         c.orders(m.GetOrders()),
	}
	if t.Lo > t.Hi {
		c.fail("its partitions [%d, %d) end before they start", t.Lo, t.Hi)
	}
	if m.GetCoalesced() != nil {
		t.Coalesced = c.coalesced(m.GetCoalesced(), t.Lo, t.Hi)
	}
	if m.GetSplit() != nil {
		split, err := m.GetSplit().Plan()
		c.keep(err)
		t.Split = split
	}
	return checked(c, t)
}

// coalesced returns how a task reads the partitions lo to hi-1.
func (c *checker) coalesced(m *Coalesced, lo, hi int) *plan.Coalesced {
	stripes := c.index("its stripes", m.GetStripes(), maxTasks)
	x := &plan.Coalesced{Stripe: plan.Stripe{Input: c.index("its striped input", m.GetStripedInput(), 2), Number: c.index("its stripe", m.GetStripe(), max(stripes, 1)), Of: stripes}}
	for _, cut := range m.GetCuts() {
		if int(cut) <= lo || int(cut) >= hi {
			c.fail("a run begins at partition %d, which is not between %d and %d", cut, lo, hi)
			break
		}
		x.Cuts, lo = append(x.Cuts, int(cut)), int(cut)
	}
	return x
}

// SplitOf returns the message for a split.
func SplitOf(s *plan.Split) *Split {
	m := &Split{First: s.First, Count: s.Count, Bytes: s.Bytes, OneIn: narrow(s.OneIn), Opaque: BytesOf(s.Opaque)}
	for _, f := range s.Files {
		m.Files = append(m.Files, &FileRange{
			Path: []byte(f.Path), Offset: f.Offset, Length: f.Length, Size: f.Size, Whole: f.Whole, Plain: f.Plain, Blocks: f.Blocks, Stamp: f.Stamp, Divisible: f.Divisible,
			Detail: []byte(f.Detail),
		})
	}
	return m
}

// Plan returns the split in a message.
func (m *Split) Plan() (*plan.Split, error) {
	c := &checker{message: "Split"}
	if !c.present(m != nil) {
		return nil, c.err
	}
	s := &plan.Split{
		First: c.size("its first item", m.GetFirst()),
		Count: c.size("its number of items", m.GetCount()),
		Bytes: c.size("its size", m.GetBytes()),
		OneIn: c.index("its sample", m.GetOneIn(), math.MaxInt32),
	}
	if s.First > math.MaxInt64-s.Count {
		c.fail("%d items starting at item %d are too many", s.Count, s.First)
	}
	s.Opaque, s.Files = Strings(m.GetOpaque()), Each(m.GetFiles(), c.fileRange)
	return checked(c, s)
}

func (c *checker) fileRange(m *FileRange) plan.FileRange {
	r := plan.FileRange{
		Path:   string(m.GetPath()),
		Offset: c.size("an offset", m.GetOffset()),
		Length: c.size("a length", m.GetLength()),
		Size:   c.size("a file's size", m.GetSize()),
		Whole:  m.GetWhole(),
		Plain:  m.GetPlain(),
		Blocks: m.GetBlocks(),
		Stamp:  m.GetStamp(),

		Divisible: m.GetDivisible(),
		Detail:    string(m.GetDetail()),
	}
	if r.Offset > r.Size || r.Length > r.Size-r.Offset {
		c.fail("%d bytes at offset %d are beyond the end of %.200q, which has %d bytes", r.Length, r.Offset, r.Path, r.Size)
	}
	return r
}
