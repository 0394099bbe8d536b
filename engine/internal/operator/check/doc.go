// Package check finds mistakes in a job's functions that would make its result wrong, or depend on how it is run.
// It looks for three kinds:
//
//   - A function returns something else when it is called again: Mapper, Selector and Expander.
//   - A function changes a slice that others read: Slices, Values and SideInput.
//   - The result of a fold depends on which task folds which values: Fold.
//
// Each check wraps a function or a stream, and fails the run if it finds a mistake. Checks are used only if exec.Task.Check is set, and change
// no record. They may miss a mistake, but must never blame a correct function.
package check
