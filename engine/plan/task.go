package plan

// Task is the work of one stage on one split or on the contiguous partitions [Lo, Hi).
type Task struct {
	Stage int    `json:"stage"`
	Index int    `json:"index"`
	Split *Split `json:"split,omitempty"`
	Lo    int    `json:"lo,omitempty"`
	Hi    int    `json:"hi,omitempty"`
	// Weight is, for a task of a sampling stage, the size of the input that it represents divided by the size that it reads. It is zero if
	// the task reads everything.
	Weight float64 `json:"weight,omitempty"`
	// FiltersJoin is set if the stage writes one input of a join, and the task drops records whose keys are not in the other input. See
	// Stage.Filter. All tasks of a stage have the same value.
	FiltersJoin bool `json:"filters_join,omitempty"`
}

// Result is what a finished attempt reports. Planning, the commit and the summary use it.
type Result struct {
	Shuffles []ShuffleOutput  `json:"shuffles,omitempty"`
	Parts    []Part           `json:"parts,omitempty"`
	Counters map[string]int64 `json:"counters,omitempty"` // the user's counters, the traffic with object stores, and warnings
	Metrics  Metrics          `json:"metrics"`
	// Quarantine lists the records that this attempt newly quarantined; nil if there are none.
	Quarantine *Quarantine `json:"quarantine,omitempty"`
	// Frequent lists the most common keys among the records that the attempt sent to its exchanges. It is used only for display.
	Frequent []Frequent `json:"frequent,omitempty"`
}

// Frequent is a hot key: one that is common among the records that an attempt sent to an exchange. All its records go to one partition.
type Frequent struct {
	Exchange int     `json:"exchange"` // node
	Key      string  `json:"key"`      // as text, shortened
	Share    float64 `json:"share"`    // of these records, estimated from a sample
}

// ShuffleOutput is what an attempt wrote for one exchange.
type ShuffleOutput struct {
	Exchange int `json:"exchange"` // node
	// Bytes is the size of the rows, by partition. It is zero for a partition without rows. It depends only on the rows, not on how they
	// are divided into frames. However, a combiner writes more rows if it has little memory.
	Bytes []int64 `json:"bytes"`
}
