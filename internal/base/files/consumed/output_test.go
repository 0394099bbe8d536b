package consumed

import (
	"strings"
	"testing"

	"fletch/internal/base/files/manifest"
)

// A job that has found no list must not begin one after another job has published: it can't tell which files that one has read.
func TestOutputAppearsWithoutAList(t *testing.T) {
	change := &Change{Base: BaseOf(manifest.Manifest{})}
	if _, err := ChangeFor(change.Encode(), manifest.Manifest{Job: "other"}); err == nil || !strings.Contains(err.Error(), "another job") {
		t.Errorf("the change is accepted: %v", err)
	}
}
