package input

import "fletch/internal/base/plan"

// Of returns the input of a source that reads the files which patterns name. Without a pattern it has an empty one, which the engine refuses: no
// pattern at all would silently read nothing.
func Of(patterns []string, cut plan.Cut) plan.Input {
	if len(patterns) == 0 {
		patterns = []string{""}
	}
	return plan.Input{Patterns: patterns, Cut: cut}
}
