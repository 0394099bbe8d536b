package manifest

import "strings"

// ConsumedName is the name of an output's list of consumed files. In a store, a dash and the job follow. It begins with a dot, so that no
// release of Fletch takes it for data.
const ConsumedName = ".consumed"

// Consumed describes the list of the input files that an output has consumed. Its rows are these files.
type Consumed struct {
	Format int    `json:"format"`
	Job    string `json:"job"` // that has written the list
	Part
}

// IsConsumed reports whether a name in an output is that of a list of consumed files.
func IsConsumed(name string) bool {
	return name == ConsumedName || strings.HasPrefix(name, ConsumedName+"-") && !strings.Contains(name, "/")
}

// WrittenBy reports whether the job has written the manifest, or its list of consumed files.
func (m Manifest) WrittenBy(job string) bool {
	return m.Job == job || m.Consumed != nil && m.Consumed.Job == job
}
