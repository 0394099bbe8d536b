package engine

import "fletch/engine/internal/callsite"

// Helper marks the function that calls it as a helper, as testing.T.Helper does. Errors, plans and profiles then name the operators that
// the function adds by the file and line of its caller. Call it first in the function, and not under a condition.
func Helper() { callsite.MarkHelper() }
