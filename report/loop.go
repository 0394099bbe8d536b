package report

// Loop is a snapshot of a loop. The figures of its stages are the sums over all rounds.
type Loop struct {
	Name      string `json:"name"` // the operator, with its line in the job's code
	Stages    []int  `json:"stages"`
	Rounds    int    `json:"rounds"` // that are finished
	MaxRounds int    `json:"max_rounds"`
	Ended     bool   `json:"ended"`
	Converged bool   `json:"converged"` // it has ended by its condition
}
