// Package manifest defines what outputs share on every kind of storage: the _SUCCESS file, which marks an output as complete and lists its
// parts, the file names, and the errors for an occupied path. The format is in docs/format/output.md.
package manifest

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/plan"
)

// The names of files that an output has beside its parts.
const (
	Name           = "_SUCCESS"          // its presence proves that the output is complete
	QuarantineName = "_quarantine.jsonl" // the job's quarantined records
)

// MaxBytes limits how much of a manifest is read. A part takes about 150 bytes.
const MaxBytes = 512 << 20

// Manifest is the content of _SUCCESS, as indented JSON. It is an output's commit record:
//
//  1. It becomes visible atomically, and not before the parts and the list of consumed files that it names.
//  2. It has no time and nothing else about its writer. So all publishers of a job that start from the same output write the same bytes.
//  3. An append keeps the entries of earlier parts, and the names of appended parts contain their job. So a job recognises its own commit
//     after later appends have changed Job. Once a repair has removed its parts, it does so by State.Commits.
type Manifest struct {
	Job   string `json:"job"`
	Parts []Part `json:"parts"`
	Rows  int64  `json:"rows"`
	Bytes int64  `json:"bytes"`
	// Dialect is the plan.Location.Dialect of all parts.
	Dialect string `json:"dialect,omitempty"`
	// Members are plan.Location.Members of the latest job that had any and has written rows.
	Members []string `json:"members,omitempty"`
	// Quarantine is the file with the job's quarantined records. It is nil if there are none.
	Quarantine *Part `json:"quarantine,omitempty"`
	// Consumed is nil unless a job that reads only new files has written to the output.
	Consumed *Consumed `json:"consumed,omitempty"`
	// Removed names the files that a repair, or the replacement of partitions, has taken out of an output in a store.
	// Its clean-up deletes them.
	Removed []string `json:"removed,omitempty"`
	State
}

// Part is a file of an output.
type Part struct {
	Name   string `json:"name"`
	Rows   int64  `json:"rows"`
	Bytes  int64  `json:"bytes"`
	CRC32C string `json:"crc32c"` // 8 hexadecimal digits
}

// Sum returns the checksum of the file.
func (p *Part) Sum() uint32 {
	sum, err := strconv.ParseUint(p.CRC32C, 16, 32)
	if err != nil { // another program has written it
		return 0
	}
	return uint32(sum)
}

// New returns the manifest of an output. The ith of the parts has the name that name returns.
func New(job string, name func(i int) string, parts, quarantine []plan.Part) Manifest {
	m := Manifest{Job: job, Parts: []Part{}, Quarantine: newQuarantine(quarantine)}
	for i, p := range parts {
		m.add(Part{Name: name(i), Rows: p.Rows, Bytes: p.Bytes, CRC32C: fmt.Sprintf("%08x", p.CRC32C)})
	}
	return m
}

func (m *Manifest) add(p Part) {
	m.Rows += p.Rows
	m.Bytes += p.Bytes
	m.Parts = append(m.Parts, p)
}

// Parse returns the manifest in a text. It is empty if another program has written the text.
func Parse(text []byte) (m Manifest) {
	if json.Unmarshal(text, &m) != nil {
		return Manifest{}
	}
	return m
}

// Beginning is how the text of every manifest begins.
const Beginning = "{\n  \"job\": "

// LostAdvice says what to do about an output that has lost its manifest.
const LostAdvice = "restore that file from a backup, or move the output away and write it again"

// Lost says why a job may not append to a directory that has one of Fletch's parts, but no manifest.
func Lost(part string) string {
	return "it has the part " + part + ", but has lost its " + Name + ", which says what earlier runs have written: " +
		LostAdvice + "; to append without that record, create an empty " + Name
}

// Encode returns the text of the manifest.
func (m Manifest) Encode() []byte {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		panic(err) // strings and numbers always encode
	}
	return append(text, '\n')
}

// Extended returns the manifest of an output after parts were added. It leaves out earlier parts that are no longer there.
func (m Manifest) Extended(added Manifest, there func(name string) bool) Manifest {
	all := Manifest{Job: added.Job, Parts: []Part{}, Quarantine: added.Quarantine, Consumed: m.Consumed, State: m.State}
	all.Dialect = added.Dialect
	all.Members = m.Members
	if added.Rows > 0 && len(added.Members) > 0 {
		all.Members = added.Members
	}
	for _, p := range m.Parts {
		if there(p.Name) {
			all.add(p)
		}
	}
	for _, p := range added.Parts {
		all.add(p)
	}
	return all
}

// PartNumber splits the name of a part into its number and what follows.
func PartNumber(name string) (number int, rest string, ok bool) {
	after, ok := strings.CutPrefix(name, "part-")
	rest = strings.TrimLeft(after, "0123456789")
	number, err := strconv.Atoi(after[:len(after)-len(rest)])
	return number, rest, ok && err == nil
}

// IsWritten reports whether a file name is one that Fletch, Spark or Hadoop write into an output. The latter two put
// checksum files next to the parts.
func IsWritten(name string) bool {
	if hidden, ok := strings.CutPrefix(name, "."); ok && !IsConsumed(name) {
		name, ok = strings.CutSuffix(hidden, ".crc")
		return ok && IsWritten(name)
	}
	return strings.HasPrefix(name, "part-") || name == Name || name == QuarantineName || IsConsumed(name)
}

// IsReplaceable reports whether a file does not keep an output from being replaced. The Finder of macOS leaves a
// .DS_Store in a directory that it has shown.
func IsReplaceable(name string) bool { return IsWritten(name) || name == ".DS_Store" }

// ConsumedName is the name of an output's list of consumed files. In a store, a dash and the job follow. It begins
// with a dot, so that no reader takes it for data.
const ConsumedName = ".consumed"

// Consumed describes the list of the input files that an output has consumed. Its rows are these files.
type Consumed struct {
	Format int    `json:"format"`
	Job    string `json:"job"` // that has written the list
	Part
}

// IsConsumed reports whether a name in an output is that of a list of consumed files.
func IsConsumed(name string) bool {
	return name == ConsumedName || strings.HasPrefix(name, ConsumedName+"-") && !strings.Contains(name, "/")
}

// HasCommit reports whether the manifest proves the commit of a job, whose update may be nil. A later job may have
// replaced its parts.
func (m Manifest) HasCommit(job string, u *plan.Update) bool {
	wroteIndex := m.Consumed != nil && m.Consumed.Job == job
	return wroteIndex || m.Has(u) || m.HasResultOf(job)
}

// HasResultOf reports whether a job has written the manifest, or one of its parts.
func (m Manifest) HasResultOf(job string) bool {
	return m.Job == job || slices.ContainsFunc(m.Parts, func(p Part) bool {
		_, rest, _ := PartNumber(path.Base(p.Name))
		return strings.HasPrefix(rest+".", "-"+job+".") || Wrote(job, p.Name) // by a swap, or by manifest
	})
}

// IsOwn reports whether a file name shows that Fletch has appended to a directory.
func IsOwn(name string) bool { return IsConsumed(name) || IsSwappedPart(name) || IsAttemptPart(name) }
