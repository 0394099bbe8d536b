// Package jobid makes the IDs of jobs.
package jobid

import (
	"crypto/rand"
	"encoding/hex"
	"strings"
)

// New returns a new, unique ID for a job with this name. It consists of lower-case letters, digits and hyphens,
// because it is part of file names.
func New(name string) string {
	safe := strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' || r >= 'a' && r <= 'z' {
			return r
		}
		return '-'
	}, strings.ToLower(name))
	suffix := make([]byte, 5)
	rand.Read(suffix) // it never fails: crypto/rand ends the process instead
	return strings.TrimLeft(strings.Trim(safe[:min(len(safe), 40)], "-")+"-"+hex.EncodeToString(suffix), "-")
}
