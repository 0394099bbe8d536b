package consumed

import (
	"strings"
	"testing"

	"fletch/internal/commit/manifest"
)

// An output with records but no list must not pass for an empty one, or all input files would be read again.
func TestOutputWithoutAList(t *testing.T) {
	for name, o := range map[string]Output{
		"files without a manifest":    {Occupied: true},
		"parts that a reader removed": {Manifest: manifest.Manifest{Parts: []manifest.Part{{Name: "part-00000.csv"}}}},
	} {
		if _, err := o.List(false); err == nil || !strings.Contains(err.Error(), "--adopt") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A job that has found no list must not begin one after another job has published: it can't tell which files that one has read.
func TestOutputAppearsWithoutAList(t *testing.T) {
	change := &Change{Base: BaseOf(manifest.Manifest{})}
	if _, err := ChangeFor(change.Encode(), manifest.Manifest{Job: "other"}); err == nil || !strings.Contains(err.Error(), "another job") {
		t.Errorf("the change is accepted: %v", err)
	}
}
