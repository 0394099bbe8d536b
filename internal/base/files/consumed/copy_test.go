package consumed

import (
	"io"
	"testing"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

func FuzzCopy(f *testing.F) {
	valid, err := Output{Manifest: manifest.Manifest{State: manifest.State{Runs: []string{"monday"}}}}.CopyFor(manifest.Manifest{})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(valid)
	f.Add(valid + (&Change{Extends: true, Entries: []Entry{{1}}}).Encode())
	f.Add(copyMark + "{")
	f.Fuzz(func(t *testing.T, encoded string) {
		if _, change, err := Next(manifest.Manifest{}, plan.Location{Consumes: encoded}); err == nil && change != nil {
			if _, err := change.Apply(io.Discard, manifest.ConsumedName, "job", nil, manifest.Manifest{}); err != nil {
				t.Error(err)
			}
		}
	})
}
