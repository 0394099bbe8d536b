package manifest

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/internal/base/plan"
)

// An output that is committed by its manifest, as in a store, may have files that are not published. These names tell
// readers which: see docs/format/output-store.md.
const (
	// StagingName is the directory in the output that has the others.
	StagingName = "_temporary"
	// ReservationName is the file with the Reservation.
	ReservationName = "fletch"
	// TombstonePrefix is followed by the Unix time, a dash and a job. If that file is not empty, the job's parts count
	// only if the manifest names them.
	TombstonePrefix = ReservationName + "-late-"
	// UploadsName is a directory with unfinished files. Only a file system has it.
	UploadsName = ".uploads"
	// LocksName is the same for conditional writes that are under way.
	LocksName = ".turns"
	// MadeName is an empty directory. It says that a job has made the output's directory, and not the user.
	MadeName = ".made"
	// ReplacesName is an empty file among a job's records, on a file system. It says that the job replaces the output,
	// so that the old parts stay hidden even if the reservation is lost.
	ReplacesName = "replaces"
)

// QuarantineMark ends the name of an attempt that writes quarantined records.
const QuarantineMark = "-quarantine"

// quarantineForm matches the names in an output of the quarantine, of its next version, and of an attempt's lines.
var quarantineForm = regexp.MustCompile(
	`^(` + QuarantineName + `|` + StagingName + `/[^/]+/(quarantine-[0-9a-f]+|[^/]+` + QuarantineMark + `\.[0-9]+))$`)

// HoldsQuarantine reports whether a name in an output is that of a file with quarantined records.
func HoldsQuarantine(name string) bool { return quarantineForm.MatchString(path.Clean(name)) }

// ReservationBeginning is how the text of every reservation begins.
const ReservationBeginning = `{"job":`

// recordsForm matches the ID of an output: that of its job, a dash and a number.
var recordsForm = regexp.MustCompile(`^[^./][^/]*-[0-9]+$`)

// IsRecordsName reports whether a name in the staging directory can be that of the directory with a job's records.
func IsRecordsName(name string) bool { return recordsForm.MatchString(name) }

// IsStagedName reports whether Fletch makes such a name in the staging directory of an output on a file system. Spark
// and Hadoop use that directory too.
func IsStagedName(name string) bool {
	_, _, isTombstone := ParseTombstone(name)
	return isTombstone || IsRecordsName(name) ||
		slices.Contains([]string{ReservationName, UploadsName, LocksName, MadeName}, name)
}

// Reservation is what readers need to know about the job that is writing an output.
type Reservation struct {
	Job  string    `json:"job"` // as in the manifest
	Mode plan.Mode `json:"mode,omitempty"`
	// Process is the process that the output belongs to. It is empty if any process may finish it.
	Process string `json:"process,omitempty"`
}

// ErrDamagedReservation follows the name of a reservation that can't be parsed.
var ErrDamagedReservation = errors.New("is damaged: if no job is running, clear it with fletch runs abandon " +
	"and the arguments of the job that writes there")

// ParseTombstone takes apart the name of a tombstone.
func ParseTombstone(name string) (job string, created time.Time, ok bool) {
	rest, ok := strings.CutPrefix(name, TombstonePrefix)
	digits, job, _ := strings.Cut(rest, "-")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	return job, time.Unix(seconds, 0), ok && err == nil && job != "" && !strings.Contains(job, "/")
}

// attemptPartForm matches the name of an attempt's part. An attempt's name ends in numbers, as in
// wordcount-7f3a_1.0_17_1.42.
var attemptPartForm = regexp.MustCompile(
	`^part-[0-9]{5,}-[^/]+_[0-9]+\.[0-9]+_[0-9]+_[0-9]+\.[0-9]+(\.[A-Za-z0-9]+)*$`)

// IsAttemptPart reports whether the last element of a path is the name of an attempt's part. While there is a
// reservation, such a file is published only if the manifest names it.
func IsAttemptPart(name string) bool { return attemptPartForm.MatchString(name) }

// swappedPartForm matches the name that a job without sink.CommitByManifest gives a part if it may replace or append.
var swappedPartForm = regexp.MustCompile(
	`^part-[0-9]{5,}-[^/]+-[0-9]{1,5}\.(csv|tsv|txt|jsonl|pb|parquet|arrow)(\.gz|\.zst)?$`)

// beamPartForm matches the similar names of Apache Beam, such as part-00000-of-00002.txt.
var beamPartForm = regexp.MustCompile(`^part-[0-9]+-of-[0-9]+\.`)

// IsSwappedPart reports whether the last element of a path is the name of such a part.
func IsSwappedPart(name string) bool {
	return swappedPartForm.MatchString(name) && !beamPartForm.MatchString(name)
}

// Wrote reports whether a job has written the part with this name. job is the ID of one of its outputs: the job's ID, a
// dash and a number.
func Wrote(job, name string) bool {
	base := path.Base(name)
	_, rest, _ := PartNumber(base)
	attempt := job[:max(strings.LastIndexByte(job, '-'), 0)] + "_"
	number, after, _ := strings.Cut(strings.TrimPrefix(rest, "-"), "-")
	isNumber := strings.Trim(number, "0123456789") == ""
	isOwn := strings.HasPrefix(rest, "-"+attempt) || isNumber && strings.HasPrefix(after, attempt)
	return isOwn && IsAttemptPart(base)
}

// RemovedSet returns the set of m.Removed.
func (m Manifest) RemovedSet() map[string]bool {
	removed := make(map[string]bool, len(m.Removed))
	for _, name := range m.Removed {
		removed[name] = true
	}
	return removed
}

// PartSet returns the set of the parts' names.
func (m Manifest) PartSet() map[string]bool {
	parts := make(map[string]bool, len(m.Parts))
	for _, p := range m.Parts {
		parts[p.Name] = true
	}
	return parts
}

// Visible are the files of a reserved output that readers may see. The zero value has none.
type Visible struct {
	Parts   map[string]bool // those in the manifest
	removed map[string]bool // as in the manifest
	others  bool            // files that no job of ours has written count as well
}

// VisibleDuring returns what readers may see of an output that has this manifest and a reservation.
func (m Manifest) VisibleDuring(r Reservation) Visible {
	return Visible{Parts: m.PartSet(), removed: m.RemovedSet(), others: r.Mode == plan.Append || m.Job == ""}
}

// Has reports whether readers may see the file with a name in the output.
func (v Visible) Has(name string) bool {
	return v.Parts[name] || v.others && !IsAttemptPart(path.Base(name)) && !v.removed[name]
}
