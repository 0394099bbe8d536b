package api

import (
	"google.golang.org/protobuf/proto"

	"fletch/internal/base/plan"
)

// ResultOf returns the message for a result.
func ResultOf(r *plan.Result) *Result {
	m := &Result{Parts: partsOf(r.Parts), Counters: CountersOf(r.Counters), Metrics: MetricsOf(r.Metrics), Quarantine: QuarantineOf(r.Quarantine)}
	m.Checksums = ChecksumsOf(r.Checksums)
	m.Tallies = TalliesOf(r.Tallies)
	for _, t := range r.OperatorTimes {
		m.OperatorTimes = append(m.OperatorTimes, &OperatorTime{Node: narrow(t.Node), Nanos: t.Nanos})
	}
	for _, s := range r.Shuffles {
		m.Shuffles = append(m.Shuffles, &ShuffleOutput{Exchange: narrow(s.Exchange), Bytes: s.Bytes})
	}
	for _, f := range r.Frequent {
		m.Frequent = append(m.Frequent, &Frequent{Exchange: narrow(f.Exchange), Key: Text(f.Key), Share: f.Share})
	}
	for i := range r.Folded {
		f := &r.Folded[i]
		m.Folded = append(m.Folded, &Folded{Exchange: narrow(f.Exchange), Records: f.Records, Grows: f.Grows, Keys: f.Keys[:]})
	}
	return m
}

func partOf(p *plan.Part) *Part {
	return &Part{Sink: narrow(p.Sink), Partition: narrow(p.Partition), Name: p.Name, Rows: p.Rows, Bytes: p.Bytes, Crc32C: p.CRC32C, Files: narrow(p.Files), Receipt: []byte(p.Receipt)}
}

// maxFrequent is how many frequent keys of a result are kept. More would only fill the masters' logs.
const maxFrequent = 100

// Plan returns the result in a message.
func (m *Result) Plan() (*plan.Result, error) {
	c := &checker{message: "Result"}
	if !c.present(m != nil) || !c.count("shuffle outputs", len(m.GetShuffles()), maxNodes) || !c.count("parts", len(m.GetParts()), maxTasks) {
		return nil, c.err
	}
	r := &plan.Result{Counters: c.counters(m.GetCounters()), Shuffles: Each(m.GetShuffles(), c.shuffleOutput), Parts: c.parts(m.GetParts())}
	for _, f := range m.GetFrequent()[:min(len(m.GetFrequent()), maxFrequent)] {
		r.Frequent = append(r.Frequent, plan.Frequent{Exchange: c.index("a frequent key's exchange", f.GetExchange(), maxNodes), Key: f.GetKey(), Share: f.GetShare()})
	}
	if c.count("sketches", len(m.GetFolded()), maxNodes) {
		r.Folded = Each(m.GetFolded(), c.folded)
	}
	if c.count("tallies", len(m.GetTallies()), maxCounters) {
		r.Tallies = Tallies(m.GetTallies())
	}
	if c.count("operators' times", len(m.GetOperatorTimes()), maxNodes) {
		r.OperatorTimes = Each(m.GetOperatorTimes(), c.operatorTime)
	}
	r.Checksums = c.checksums(m.GetChecksums())
	quarantine, err := m.GetQuarantine().Plan()
	c.keep(err)
	r.Quarantine = quarantine
	metrics, err := m.GetMetrics().Plan()
	c.keep(err)
	r.Metrics = metrics
	return checked(c, r)
}

func (c *checker) operatorTime(m *OperatorTime) plan.OperatorTime {
	return plan.OperatorTime{
		Node:  c.index("a timed operator", m.GetNode(), maxNodes),
		Nanos: c.size("an operator's time", m.GetNanos()),
	}
}

func (c *checker) folded(m *Folded) plan.Folded {
	f := plan.Folded{Exchange: c.index("a sketch's exchange", m.GetExchange(), maxNodes), Records: c.size("a number of records", m.GetRecords()), Grows: m.GetGrows()}
	if len(m.GetKeys()) != len(f.Keys) {
		c.fail("a sketch has %d registers", len(m.GetKeys()))
	}
	copy(f.Keys[:], m.GetKeys())
	return f
}

func (c *checker) part(p *Part) plan.Part {
	return plan.Part{
		Sink:      c.index("a part's sink", p.GetSink(), maxNodes),
		Partition: c.index("a part's partition", p.GetPartition(), maxTasks),
		Name:      p.GetName(),
		Rows:      c.size("a part's rows", p.GetRows()),
		Bytes:     c.size("a part's size", p.GetBytes()),
		CRC32C:    p.GetCrc32C(),
		Files:     c.index("a part's files", p.GetFiles(), maxTasks),
		Receipt:   string(p.GetReceipt()),
	}
}

func (c *checker) shuffleOutput(m *ShuffleOutput) plan.ShuffleOutput {
	s := plan.ShuffleOutput{Exchange: c.index("an exchange", m.GetExchange(), maxNodes)}
	if c.count("partitions of an exchange", len(m.GetBytes()), maxPartitions) {
		s.Bytes = Each(m.GetBytes(), func(n int64) int64 { return c.size("a partition's size", n) })
	}
	return s
}

// MetricsOf returns the message for metrics.
func MetricsOf(m plan.Metrics) *Metrics {
	return &Metrics{
		RowsIn: m.RowsIn, BytesIn: m.BytesIn, RowsOut: m.RowsOut, BytesOut: m.BytesOut,
		ShuffleBytes: m.ShuffleBytes, SpilledBytes: m.SpilledBytes, Spills: m.Spills, SpillWaitNanos: m.SpillWaitNanos,
		GrantedBytes: m.GrantedBytes, PeakBytes: m.PeakBytes,
		RunNanos: m.RunNanos, WaitNanos: m.WaitNanos, ReadNanos: m.ReadNanos, WriteNanos: m.WriteNanos,
		Calls: CallCountsOf(m.Calls), Records: m.Records, PausedNanos: m.PausedNanos,
	}
}

// Plan returns the metrics in a message. If the message is missing, they are zero.
func (m *Metrics) Plan() (plan.Metrics, error) {
	c := &checker{message: "Metrics"}
	out := plan.Metrics{
		RowsIn:         c.size("rows in", m.GetRowsIn()),
		Records:        c.size("records", m.GetRecords()),
		BytesIn:        c.size("bytes in", m.GetBytesIn()),
		RowsOut:        c.size("rows out", m.GetRowsOut()),
		BytesOut:       c.size("bytes out", m.GetBytesOut()),
		ShuffleBytes:   c.size("shuffle bytes", m.GetShuffleBytes()),
		SpilledBytes:   c.size("spilled bytes", m.GetSpilledBytes()),
		Spills:         c.size("spills", m.GetSpills()),
		SpillWaitNanos: c.size("the wait for spills", m.GetSpillWaitNanos()),
		GrantedBytes:   c.size("granted bytes", m.GetGrantedBytes()),
		PeakBytes:      c.size("peak bytes", m.GetPeakBytes()),
		RunNanos:       c.size("the time", m.GetRunNanos()),
		WaitNanos:      c.size("the time of waiting", m.GetWaitNanos()),
		PausedNanos:    c.size("the time of pauses", m.GetPausedNanos()),
		ReadNanos:      c.size("the time of reading", m.GetReadNanos()),
		WriteNanos:     c.size("the time of writing", m.GetWriteNanos()),
		Calls:          m.GetCalls().Plan(),
	}
	return out, c.err
}

// CallCountsOf returns the message for counts, or nil if all are zero.
func CallCountsOf(c plan.CallCounts) *CallCounts {
	if c == (plan.CallCounts{}) {
		return nil
	}
	return &CallCounts{Done: c.Done, Reused: c.Reused, Failed: c.Failed, Started: c.Started, Retried: c.Retried, InFlight: c.InFlight, LimitWaitNanos: c.LimitWaitNanos}
}

// Plan returns the counts in a message, which may be nil. They are only shown, so a negative one becomes zero.
func (m *CallCounts) Plan() plan.CallCounts {
	return plan.CallCounts{
		Done: max(m.GetDone(), 0), Reused: max(m.GetReused(), 0), Failed: max(m.GetFailed(), 0), Retried: max(m.GetRetried(), 0),
		Started: max(m.GetStarted(), 0), InFlight: max(m.GetInFlight(), 0), LimitWaitNanos: max(m.GetLimitWaitNanos(), 0),
	}
}

// CountersOf makes the names of the user's counters valid for a message. If two names become equal, their values are
// added.
func CountersOf(counters map[string]int64) map[string]int64 {
	if len(counters) == 0 {
		return nil
	}
	out := make(map[string]int64, len(counters))
	for name, n := range counters {
		out[Text(name)] += n
	}
	return out
}

func (c *checker) counters(m map[string]int64) map[string]int64 {
	if !c.count("counters", len(m), maxCounters) || len(m) == 0 {
		return nil
	}
	return m
}

// maxCountedBytes is more than the counters of an attempt take, even if masking and Text have lengthened their names.
const maxCountedBytes = 1 << 20

// Checked returns the counters, or nil if they are larger than those of an attempt can be.
func (m *AttemptCounters) Checked() map[string]int64 {
	if len(m.GetCounters()) > maxCounters || proto.Size(m) > maxCountedBytes {
		return nil
	}
	return m.GetCounters()
}
