// Package check finds folds whose result depends on which task folds which values. It is used only if exec.Task.Check is
// set, and changes no record. It may miss a mistake, but must never blame a correct fold.
package check
