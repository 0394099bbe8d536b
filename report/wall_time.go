package report

// TimePart is a part of a job's wall time. The parts don't overlap, and add up to all of it.
type TimePart struct {
	Kind    string  `json:"kind"` // docs/reference/dashboard.md lists them
	Text    string  `json:"text"`
	Seconds float64 `json:"seconds"`
}
