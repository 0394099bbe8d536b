package executor

import (
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

func TestCheckSize(t *testing.T) {
	for pathBytes, refused := range map[int]bool{400: false, 2600: true} {
		split := plan.Split{Bytes: 5e9, Files: []plan.FileRange{{Path: strings.Repeat("x", pathBytes), Length: 5e9, Size: 5e9}}}
		err := checkSize(api.ListingOf(plan.Listing{Splits: map[int][]plan.Split{0: slices.Repeat([]plan.Split{split}, 20_000)}}))
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "the list of the job's input files is too large") {
			t.Errorf("paths of %d bytes: %v", pathBytes, err)
		}
	}
}
