package plan

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/units"
)

// Name says what a source reads: its first pattern and how many more it has, or its number of items. It leaves out the parts of a URL that
// may hold credentials.
func (in *Input) Name() string {
	if len(in.Patterns) == 0 {
		return units.Plural(in.Items, "item")
	}
	name := in.Patterns[0]
	if scheme, rest, isURL := strings.Cut(name, "://"); isURL {
		if query := strings.IndexAny(rest, "?#"); query >= 0 && strings.HasPrefix(strings.ToLower(scheme), "http") { // elsewhere ? is a wildcard
			rest = rest[:query]
		}
		name = scheme + "://" + withoutUser(rest)
	}
	if more := len(in.Patterns) - 1; more > 0 {
		name += fmt.Sprintf(" and %d more", more)
	}
	return name
}

// withoutUser removes the user and password from what follows the scheme of a URL.
func withoutUser(address string) string {
	host, _, _ := strings.Cut(address, "/")
	return address[strings.LastIndexByte(host, '@')+1:]
}

// stored is what a stage reads from one object store.
type stored struct {
	store   string // such as s3://bucket
	objects int
	bytes   int64
}

// placesOf says in how many files an input is. Those in object stores are named with their bytes, because reading them takes time and money.
func placesOf(files int, splits []Split) string {
	var stores []stored
	for i := range splits {
		for _, f := range splits[i].Files {
			scheme, rest, isURL := strings.Cut(f.Path, "://")
			if !isURL || f.Offset > 0 { // a large file has several ranges
				continue
			}
			bucket, _, _ := strings.Cut(withoutUser(rest), "/")
			bucket, _, _ = strings.Cut(bucket, "?")
			name := scheme + "://" + bucket
			at := slices.IndexFunc(stores, func(s stored) bool { return s.store == name })
			if at < 0 {
				at = len(stores)
				stores = append(stores, stored{store: name})
			}
			stores[at].objects++
			stores[at].bytes = addCapped(stores[at].bytes, f.Size)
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
