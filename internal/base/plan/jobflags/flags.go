// Package jobflags computes plan.Flags from the arguments of a job. A CommandLine assigns the arguments to flags, and
// the names of the job's inputs and outputs decide which parts of their values count. It looks at no file.
//
// Two commands with equal Flags may skip each other's input, and two with different Flags only stop. So whatever is in
// doubt counts. docs/internals/runs.md has the model.
package jobflags

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// A password selects no rows, and its digest would let whoever reads an output confirm a guess.
var (
	passwordFlag    = regexp.MustCompile(`(?i)(passw(or)?d|passphrase|pwd)$`)
	passwordSetting = regexp.MustCompile(`(?i)(\b(?:password|pwd)=)[^\s&;,]*`)
)

// Flags returns the flags of the job that has a graph, or nil if it has none. ignored has the names of the flags that
// select no rows. dir is the working directory, to which the paths in the graph and in the arguments may be relative.
func (c CommandLine) Flags(g *plan.Graph, ignored []string, dir string) plan.Flags {
	if len(c.Args) == 0 && len(ignored) == 0 {
		return nil
	}
	flags := plan.Flags{}
	for _, name := range ignored {
		flags[strings.TrimLeft(name, "-")] = plan.IgnoredFlag
	}
	isIgnored := func(name string) bool { return flags[name] == plan.IgnoredFlag }
	names := namesOf(g, dir)
	byFlag := c.values(isIgnored)
	var kinds []string
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(byFlag))) { // the arguments without a flag come last
		if isIgnored(name) || passwordFlag.MatchString(name) {
			continue
		}
		var values []string
		for _, value := range byFlag[name] {
			if value = names.normalize(passwordSetting.ReplaceAllString(value, "$1")); strings.HasSuffix(value, ":"+leftOut) {
				kinds = append(kinds, digest([]string{value}))
			} else {
				values = append(values, value)
			}
		}
		// Giving a flag that only names a path is another spelling of its default. Without the set, it may be a switch.
		onlyNames := !slices.ContainsFunc(values, func(value string) bool { return value != leftOut })
		hasKinds := len(values) < len(byFlag[name])
		presenceCounts := name != "" && (c.set == nil || hasKinds)
		if !onlyNames || presenceCounts {
			flags[name] = digest(values)
		}
	}
	if len(kinds) > 0 {
		flags[plan.KindsFlag] = strings.Join(slices.Compact(kinds), " ")
	}
	return flags
}

// digest returns a short hash of the values of one flag.
func digest(values []string) string {
	// The number of inputs and outputs does not count either.
	values = slices.CompactFunc(values, func(a, b string) bool { return a == b && strings.Contains(a, leftOut) })
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", values))
	return fmt.Sprintf("%x", sum[:4])
}
