package rerun

import "slices"

// Warnings are those of all jobs of one command, each text once.
type Warnings []string

// Add adds the texts that are new, and returns them.
func (w *Warnings) Add(texts ...string) (added []string) {
	for _, text := range texts {
		if !slices.Contains(*w, text) {
			*w = append(*w, text)
			added = append(added, text)
		}
	}
	return added
}
