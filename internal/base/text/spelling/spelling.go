// Package spelling finds the flags and variables that a user probably meant.
package spelling

import (
	"fmt"
	"slices"
	"strings"
)

// Stray is an environment variable that looks like one of Fletch's, but has no effect.
type Stray struct {
	Name    string
	Similar string // the variable that was probably meant
}

func (s Stray) String() string {
	return fmt.Sprintf("the variable %s has no effect: did you mean %s?", s.Name, s.Similar)
}

const prefix = "FLETCH_"

// Strays returns the variables in an environment whose names are almost those of known ones. It ignores empty
// variables.
func Strays(environ, known []string) []Stray {
	var strays []Stray
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		ofKubernetes := strings.Contains(name, "_PORT") || strings.Contains(name, "_SERVICE_") // Kubernetes sets these for a service named fletch
		if !strings.HasPrefix(name, prefix) || value == "" || ofKubernetes || slices.Contains(known, name) {
			continue
		}
		if similar := Similar(name, known); similar != "" { // others may belong to the job
			strays = append(strays, Stray{name, similar})
		}
	}
	return strays
}

// Similar returns the known name that needs the fewest changed letters, or an empty string if it needs too many.
func Similar(name string, known []string) (found string) {
	least := 1 + (len(strings.TrimPrefix(name, prefix))+1)/3 // of four letters one may be wrong, of six two
	for _, k := range known {
		if n := distance(name, k); n < least {
			found, least = k, n
		}
	}
	return found
}

// distance returns how many bytes have to be inserted, removed or replaced to turn a into b (the Levenshtein distance).
func distance(a, b string) int {
	row := make([]int, len(b)+1) // the distances between the current prefix of a and those of b
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		corner := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replaced := corner
			if a[i] != b[j] {
				replaced++
			}
			corner = row[j+1]
			row[j+1] = min(replaced, row[j]+1, corner+1)
		}
	}
	return row[len(b)]
}

// UnknownFlag returns the name of the unknown flag if err comes from package flag and reports one.
func UnknownFlag(err error) string {
	_, after, _ := strings.Cut(err.Error(), "flag provided but not defined: -")
	name, _, _ := strings.Cut(after, ":")
	return name
}
