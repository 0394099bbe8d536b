package report

// Advice names something that has made a job slow, and says what to do about it.
type Advice struct {
	Kind    string  `json:"kind"` // docs/reference/dashboard.md lists them
	Text    string  `json:"text"`
	Stage   int     `json:"stage"`   // or WholeJob
	Seconds float64 `json:"seconds"` // an estimate of the delay; zero if there is none
}

// WholeJob is the stage of advice that is about no stage in particular.
const WholeJob = -1
