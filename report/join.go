package report

// Join has the row counts of one join in the job's code. Those of a join in a loop are the sums over all rounds.
type Join struct {
	Node     int    `json:"node"`     // in the job's graph; the last one of a multi-way join
	Operator string `json:"operator"` // such as JoinOn
	Site     string `json:"site"`     // file:line of the call
	// MultiWay is set for JoinAll, whose inputs the planner orders.
	MultiWay bool        `json:"multi_way"`
	Inputs   []JoinInput `json:"inputs"` // in the order in which they were joined
	Rows     int64       `json:"rows"`   // that it has made
}

// JoinInput is one input of a join.
type JoinInput struct {
	// Name is its field in the result of a multi-way join. Otherwise it is its side and its origin, as in "left: orders/".
	Name string `json:"name"`
	// Depth is zero for the inputs that are added to the result one after the other. An input with a greater depth is first joined with the
	// nearest input before it whose depth is less.
	Depth int `json:"depth,omitempty"`
	// Rows are those that have reached the join, before its key filters. A source may have skipped more, which count only as dropped.
	Rows int64 `json:"rows"`
	// JoinedRows are the result of joining it, and the deeper inputs that follow, with those before it. It is zero for the first input.
	JoinedRows int64        `json:"joined_rows"`
	Filters    []JoinFilter `json:"filters,omitempty"`
}

// JoinFilter is a key filter, which drops rows that can't have a match before they are shuffled or decoded.
type JoinFilter struct {
	KeysOf  string `json:"keys_of"` // the name of an input, or the names of joined inputs, as in "Order + Customer"
	Dropped int64  `json:"dropped"` // rows
	// AfterJoin is set if it drops some of the input's JoinedRows, and not of its own rows.
	AfterJoin bool `json:"after_join,omitempty"`
}
