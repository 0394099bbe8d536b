package manifest

import (
	"bytes"
	"crypto/sha256"
	"math"
	"slices"
	"strings"
)

// A label is JOB/RUN/ARGUMENTS. State.Runs has the latest ones as text. Each older one takes oldRunBytes in
// State.OldRuns: a hash of the job and the run, followed by a hash of all three.
const nameHashBytes, oldRunBytes = 8, 12

func oldRun(label string) []byte {
	name, _, _ := strings.CutLast(label, "/")
	nameSum, labelSum := sha256.Sum256([]byte(name)), sha256.Sum256([]byte(label))
	return slices.Concat(nameSum[:nameHashBytes], labelSum[:oldRunBytes-nameHashBytes])
}

// HasLabel reports whether a run has committed, or is superseded.
func (s State) HasLabel(label string) bool {
	return slices.Contains(s.Runs, label) || label != "" && s.countOld(oldRun(label)) > 0
}

// CountSameName counts the runs that have the job and the name of a label, but other arguments.
func (s State) CountSameName(label string) int {
	name, _, isNamed := strings.CutLast(label, "/")
	if !isNamed {
		return 0
	}
	hashed := oldRun(label)
	n := s.countOld(hashed[:nameHashBytes]) - s.countOld(hashed)
	for _, other := range s.Runs {
		its, _, _ := strings.CutLast(other, "/")
		if its == name && other != label && s.countOld(oldRun(other)) == 0 { // a repaired run may be in both lists
			n++
		}
	}
	return n
}

func (s State) countOld(prefix []byte) (n int) {
	for hashed := range slices.Chunk(s.OldRuns, oldRunBytes) {
		if bytes.HasPrefix(hashed, prefix) {
			n++
		}
	}
	return n
}

// HasOldRuns reports whether Runs may lack some labels.
func (s State) HasOldRuns() bool { return len(s.Runs) >= maxRuns }

// AddLabels adds the labels that are not empty as the latest ones.
func (s *State) AddLabels(labels ...string) {
	all := extended(s.Runs, math.MaxInt, labels...)
	excess := max(len(all)-maxRuns, 0)
	s.Runs = all[excess:]
	s.AddOldLabels(all[:excess])
}

// AddOldLabels adds labels to OldRuns.
func (s *State) AddOldLabels(labels []string) {
	var hashes [][]byte
	for _, label := range labels {
		hashes = append(hashes, oldRun(label))
	}
	s.addOldRuns(hashes)
}

func (s *State) addOldRuns(hashes [][]byte) {
	if len(hashes) == 0 {
		return
	}
	hashes = slices.AppendSeq(hashes, slices.Chunk(s.OldRuns, oldRunBytes))
	slices.SortFunc(hashes, bytes.Compare)
	s.OldRuns = slices.Concat(slices.CompactFunc(hashes, bytes.Equal)...)
}

// RemoveLabel lets a run commit again.
func (s *State) RemoveLabel(label string) {
	hashed := oldRun(label)
	old := slices.Collect(slices.Chunk(s.OldRuns, oldRunBytes))
	s.OldRuns = slices.Concat(slices.DeleteFunc(old, func(other []byte) bool { return bytes.Equal(other, hashed) })...)
	s.Runs = slices.DeleteFunc(slices.Clone(s.Runs), func(other string) bool { return other == label })
}
