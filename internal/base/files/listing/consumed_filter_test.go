package listing

import (
	"encoding/hex"
	"testing"

	"fletch/internal/base/files/localfs"
)

// Outputs keep their lists for years, so the entry of a file never changes.
func TestEntryOfFile(t *testing.T) {
	f := File{Name: "a", Size: 3, target: "/in/a", stamp: localfs.Stamp{Inode: 7, Written: 1700000000, Nanos: 5, At: 9}}
	if e := f.Entry(); hex.EncodeToString(e[:]) != "4d67c533e1d87291566cb6fdd96e6818" {
		t.Errorf("the entry is %x", e)
	}
}
