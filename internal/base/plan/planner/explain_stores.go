package planner

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// stored is what a stage reads from one object store.
type stored struct {
	store   string // such as s3://bucket
	objects int
	bytes   int64
}

// placesOf says in how many files an input is. Those in object stores are named with their bytes, because reading them takes time and money.
func placesOf(files int, splits []plan.Split) string {
	var stores []stored
	for i := range splits {
		for _, f := range splits[i].Files {
			scheme, rest, isURL := strings.Cut(f.Path, "://")
			if !isURL || f.Offset > 0 { // a large file has several ranges
				continue
			}
			bucket, _, _ := strings.Cut(plan.WithoutUser(rest), "/")
			bucket, _, _ = strings.Cut(bucket, "?")
			name := scheme + "://" + bucket
			at := slices.IndexFunc(stores, func(s stored) bool { return s.store == name })
			if at < 0 {
				at = len(stores)
				stores = append(stores, stored{store: name})
			}
			stores[at].objects++
			stores[at].bytes = plan.AddCapped(stores[at].bytes, f.Size)
			files--
		}
	}
	var words []string
	if files > 0 || len(stores) == 0 {
		words = append(words, units.Plural(files, "file"))
	}
	for _, s := range stores {
		words = append(words, fmt.Sprintf("%s of %s with %s", units.Plural(s.objects, "object"), s.store, units.Bytes(s.bytes)))
	}
	return strings.Join(words, " and ")
}
