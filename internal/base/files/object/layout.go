package object

import (
	"fmt"

	"fletch/internal/base/files/manifest"
)

// Names in the directory of an output. docs/format/output-store.md describes them.
//
// A job writes reservedName first. Then its parts appear one by one, and manifestName commits them atomically. What it replaces is
// removed after that, and reservedName last of all. So while there is no reservation, all files of the directory are published,
// except those that a tombstone hides.
const (
	manifestName = manifest.Name
	stagingName  = manifest.StagingName + "/"
	reservedName = stagingName + manifest.ReservationName
)

// partName returns the name of an attempt's part. It is unique, so a key never has two contents.
func partName(attempt string, partition int, suffix string) string {
	return fmt.Sprintf("part-%05d-%s%s", partition, attempt, suffix)
}
