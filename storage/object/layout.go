package object

import (
	"fmt"
	"regexp"

	"fletch/engine/plan"
)

// Names in the directory of an output. docs/format/output-store.md describes them.
//
// A job writes reservedName first. Then its parts appear one by one, and manifestName commits them atomically. What it replaces is
// removed after that, and reservedName last of all. So while there is no reservation, all files of the directory are published,
// except those that a tombstone hides.
const (
	manifestName = "_SUCCESS"
	stagingName  = "_temporary/"
	reservedName = stagingName + "fletch"
)

// reservation is the content of reservedName.
type reservation struct {
	Job  string    `json:"job"` // as in the manifest
	Mode plan.Mode `json:"mode,omitempty"`
	// Process is the process that the output belongs to. It is empty if any process may finish it.
	Process string `json:"process,omitempty"`
}

// partName returns the name of an attempt's part. It is unique, so a key never has two contents.
func partName(attempt string, partition int, suffix string) string {
	return fmt.Sprintf("part-%05d-%s%s", partition, attempt, suffix)
}

// partForm matches what partName returns: an attempt's name ends in numbers, as in wordcount-7f3a_1.0_17_1.42.
var partForm = regexp.MustCompile(`^part-[0-9]{5,}-[^/]+_[0-9]+\.[0-9]+_[0-9]+_[0-9]+\.[0-9]+(\.[A-Za-z0-9]+)*$`)

// isPart reports whether the last element of a key is the name of an attempt's part. While there is a reservation, such a file is
// published only if the manifest names it.
func isPart(name string) bool { return partForm.MatchString(name) }
