package runs

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// argsDigits is how much of the hash of the arguments an entry has.
const argsDigits = 16

// entry returns what outputs store of a run, such as nightly/2026-05-01/5d1a7c03e1d30788. It is empty if the run has no name.
func (id identity) entry(job string) string {
	if id.Name == "" {
		return ""
	}
	return fmt.Sprintf("%s/%s/%*.*s", url.PathEscape(job), id.Name, argsDigits, argsDigits, id.Args)
}

// hasName reports whether some entries have a run's name, with any arguments.
func hasName(entries []string, entry string) bool {
	return slices.ContainsFunc(entries, func(e string) bool {
		return len(e) == len(entry) && strings.HasPrefix(e, entry[:len(entry)-argsDigits])
	})
}

// predecessors has the entries of the runs whose result a run may replace, by the key of the sink: the one that its first try has found there, and
// the failed ones before it. This orders runs that have different records, as when each is beside a directory with its date.
type predecessors map[string][]string

// isOvertaken reports whether the run that has last replaced an output is a later one of the same job. r may be nil.
func (r *run) isOvertaken(job, key, replacer string) bool {
	return r != nil && strings.HasPrefix(replacer, url.PathEscape(job)+"/") && r.Follows[key] != nil && !slices.Contains(r.Follows[key], replacer)
}

// String names a run for people.
func (id identity) String() string {
	if id.Name == "" {
		return "an earlier run"
	}
	return "run " + id.Name
}

func otherArguments(name string) error {
	return permanentf("run %s had other arguments: repeat the command as it was, or give this run another name (--id)", name)
}
