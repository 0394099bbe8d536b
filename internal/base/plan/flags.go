package plan

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Flags has a digest of the values of each flag of a job, by the flag's name without dashes. The arguments without a
// flag have the empty name. All spellings of one input or output have the same digest.
type Flags map[string]string

// IgnoredFlag is the digest of a flag that selects no rows, as the job has declared, whether or not it was given.
const IgnoredFlag = "-"

// KindsFlag has a digest of each value of the form KIND:PATH that names an output or the incremental input, separated by
// spaces. No flag has this name. A job may gain or lose such values with its outputs.
const KindsFlag = "-kinds"

// The limits of Flags.
const (
	MaxFlagName   = maxName // bytes
	maxFlagDigest = 4 << 10 // bytes
	maxFlags      = 10_000
)

// Digest returns one hash of the flags that are not ignored.
func (f Flags) Digest() [sha256.Size]byte {
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if f[name] != IgnoredFlag {
			text = fmt.Appendf(text, "%q=%q ", name, f[name])
		}
	}
	return sha256.Sum256(text)
}

// ChangedSince returns the names of the flags that differ from earlier ones, and that f does not ignore.
func (f Flags) ChangedSince(earlier Flags) (names []string) {
	all := Flags{}
	maps.Copy(all, earlier)
	maps.Copy(all, f)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch {
		case f[name] == earlier[name], f[name] == IgnoredFlag:
		case name != KindsFlag:
			names = append(names, name)
		case f[""] != IgnoredFlag && !areNested(strings.Fields(f[name]), strings.Fields(earlier[name])):
			names = append(names, "")
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// areNested reports whether one list is the other without some of its elements, and is not empty.
func areNested(a, b []string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}
	matched := 0
	for _, element := range b {
		if matched < len(a) && a[matched] == element {
			matched++
		}
	}
	return matched > 0 && matched == len(a)
}

// flags checks the size of a job's flags.
func (p *problems) flags(g *Graph) {
	p.check(len(g.Flags) <= maxFlags, "the job has %d flags, more than %d", len(g.Flags), maxFlags)
	var longestName, longestDigest int
	for name, digest := range g.Flags {
		longestName = max(longestName, len(name))
		longestDigest = max(longestDigest, len(digest))
	}
	p.check(longestName <= MaxFlagName, "the name of a flag has %d bytes, more than %d", longestName, MaxFlagName)
	p.check(longestDigest <= maxFlagDigest,
		"the digest of a flag has %d bytes, more than %d", longestDigest, maxFlagDigest)
}
