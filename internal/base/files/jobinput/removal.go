package jobinput

import (
	"context"
	"path/filepath"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// CheckRemoval returns an error that wraps manifest.ErrConflict if a file with rows that a repair removes was deleted
// or changed, and another if a rebuild would leave rows behind. It changes nothing.
func CheckRemoval(ctx context.Context, loc plan.Location, r plan.Removal) error {
	if r.All {
		if err := checkAllNamed(ctx, loc); err != nil {
			return err
		}
	}
	return publish.CheckRemovable(ctx, loc, r)
}

// checkAllNamed returns an error if an output has data files that its manifest lacks, as after a compaction by another
// program. A rebuild removes only parts, so it would double their rows.
func checkAllNamed(ctx context.Context, loc plan.Location) error {
	m, err := publish.ManifestAt(ctx, loc.Path)
	if err != nil {
		return err
	}
	files, err := listing.UnnamedFiles(ctx, loc, m)
	for _, f := range files {
		if base := filepath.Base(f.Name); strings.HasPrefix(base, "part-") || strings.HasSuffix(base, loc.Suffix) {
			return fault.Permanentf("it has data files of other programs, such as %s, whose rows may be doubled: move "+
				"them away", f.Name)
		}
	}
	return err
}
