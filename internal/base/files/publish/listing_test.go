package publish_test

import (
	"context"
	"slices"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/publish"
)

func init() { publish.ListInput = listInput }

func listInput(ctx context.Context, pattern string) (names []string, _ error) {
	splits, err := listing.Splits(ctx, []string{pattern})
	for _, s := range splits {
		for _, f := range s.Files {
			names = append(names, f.Path)
		}
	}
	return slices.Compact(names), err
}
