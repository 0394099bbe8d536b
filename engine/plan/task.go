package plan

// Task is the work of one stage on one split or on the contiguous partitions [Lo, Hi).
type Task struct {
	Stage int    `json:"stage"`
	Index int    `json:"index"`
	Split *Split `json:"split,omitempty"`
	Lo    int    `json:"lo,omitempty"`
	Hi    int    `json:"hi,omitempty"`
	// Weight is how many times what it reads a task of a sampling stage represents. It is zero if the task reads everything.
	Weight float64 `json:"weight,omitempty"`
}

// Result is what a finished attempt reports. Planning, the commit and the summary use it.
type Result struct {
	Shuffles []ShuffleOutput  `json:"shuffles,omitempty"`
	Parts    []Part           `json:"parts,omitempty"`
	Counters map[string]int64 `json:"counters,omitempty"` // the user's own, and what was exchanged with object stores
	Metrics  Metrics          `json:"metrics"`
	// Quarantine lists the records that this attempt newly quarantined; nil if there are none.
	Quarantine *Quarantine `json:"quarantine,omitempty"`
	// Frequent are keys that many of the records have which the attempt sent to its exchanges, for people to look at.
	Frequent []Frequent `json:"frequent,omitempty"`
}

// Frequent is a key that many records have which an attempt sent to an exchange. All of them go to one partition.
type Frequent struct {
	Exchange int     `json:"exchange"` // node
	Key      string  `json:"key"`      // as text, shortened
	Share    float64 `json:"share"`    // of these records, estimated from a sample
}

// ShuffleOutput is what an attempt wrote for one exchange.
type ShuffleOutput struct {
	Exchange int `json:"exchange"` // node
	// Bytes is the size of the rows, by partition. It is zero for a partition without rows. It follows from the rows alone and not from
	// how they are divided into frames. But a combiner writes more rows if it has little memory.
	Bytes []int64 `json:"bytes"`
}
