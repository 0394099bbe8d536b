package ledger

import (
	"bytes"
	"encoding/binary"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// Input is a version of a file, or a snapshot of a table.
type Input struct {
	// Name is an absolute path without symbolic links, or a URL without options and credentials.
	Name string `json:"name"`
	Size int64  `json:"size,omitempty"`
	// Version is the modification time on a disk, and otherwise what the store or the table calls it.
	Version string `json:"version,omitempty"`
	Fingerprint
	Use Use `json:"use,omitempty"`
	// Was names the input that had the same rows, if any.
	Was string `json:"was,omitempty"`
	// Hashed is its entry in the index, if that does not follow from the other fields.
	Hashed []byte `json:"hashed,omitempty"`
}

// Use says what a run has done with an input.
type Use string

// The uses. All but Loaded add the input to the run's position.
const (
	Consumed Use = ""
	Loaded   Use = "loaded" // it was read by a source without a position
	Moved    Use = "moved"  // it was not read, because the output has its rows
	Adopted  Use = "adopted"
	Skipped  Use = "skipped" // it was not read, and a redo can add its rows to the outputs that lack them
)

// FileOnDisk returns the input for a file with an absolute path.
func FileOnDisk(name string, size int64, modified time.Time) Input {
	in := Input{Name: name, Size: size, Version: modified.UTC().Format(time.RFC3339Nano)}
	return in.readable(EntryOnDisk(name, size, modified))
}

// Object returns the input for a file elsewhere.
func Object(url string, size int64, version string) Input {
	in := Input{Name: (&plan.Input{Patterns: []string{url}}).Name(), Size: size, Version: version}
	return in.readable(consumed.EntryOf(url, size, []byte(version)))
}

// readable makes an input fit for JSON, and keeps its entry.
func (in Input) readable(e consumed.Entry) Input {
	in.Name, in.Version = strings.ToValidUTF8(in.Name, "?"), strings.ToValidUTF8(in.Version, "?")
	if in.Entry() != e {
		in.Hashed = bytes.Clone(e[:])
	}
	return in
}

// EntryOnDisk returns the entry of a file in the index. It is the same on every machine.
func EntryOnDisk(name string, size int64, modified time.Time) consumed.Entry {
	var version [16]byte
	binary.BigEndian.PutUint64(version[:], uint64(modified.Unix()))
	binary.BigEndian.PutUint64(version[8:], uint64(modified.Nanosecond()))
	return consumed.EntryOf(name, size, version[:])
}

// Entry returns the input's entry in the index.
func (in Input) Entry() consumed.Entry {
	if len(in.Hashed) == len(consumed.Entry{}) {
		return consumed.Entry(in.Hashed)
	}
	if in.OnDisk() {
		if modified, err := time.Parse(time.RFC3339Nano, in.Version); err == nil {
			return EntryOnDisk(in.Name, in.Size, modified)
		}
	}
	return consumed.EntryOf(in.Name, in.Size, []byte(in.Version))
}

// OnDisk reports whether the input is in a file system.
func (in Input) OnDisk() bool { return strings.HasPrefix(in.Name, "/") }

// Stem returns the file's base name without the suffix of a compression.
func (in Input) Stem() string { return path.Base(uncompressed(in.Name)) }

var compressions = []string{".gz", ".zst", ".bz2", ".xz", ".deflate"}

func uncompressed(name string) string {
	if suffix := path.Ext(name); slices.Contains(compressions, suffix) {
		return strings.TrimSuffix(name, suffix)
	}
	return name
}

// hasTimeOf reports whether a file's time suggests that it is an earlier one. Some suppliers give all their files one
// fixed time, so whole seconds prove nothing about the next file of a series.
func (in Input) hasTimeOf(was Input) bool {
	if !in.OnDisk() || in.Version != was.Version {
		return false
	}
	numbered := in.Stem() != was.Stem() && InSeries(in.Stem(), was.Stem()) && path.Ext(in.Stem()) == path.Ext(was.Stem())
	return strings.Contains(in.Version, ".") || !numbered && !OfOtherDates(in.Name, was.Name)
}

// InSeries reports whether two names differ only in their numbers, as those of two batches do.
func InSeries(a, b string) bool {
	return slices.Equal(strings.FieldsFunc(a, unicode.IsDigit), strings.FieldsFunc(b, unicode.IsDigit))
}

// dated matches the name of a directory that has a year, or is a month, a day or an hour.
var dated = regexp.MustCompile(`(19|20)\d\d|(^|=|\bd|day|night|week|hour)[-_]?\d\d?$`)

// OfOtherDates reports whether two names differ only in numbers that look like dates.
func OfOtherDates(a, b string) bool {
	theirs := strings.Split(b, "/")
	isOtherPlace := func(dir string) bool { return !slices.Contains(theirs, dir) && !dated.MatchString(dir) }
	return InSeries(a, b) && !slices.ContainsFunc(strings.Split(a, "/"), isOtherPlace)
}

// mark returns an entry of the index that stands for something other than a file. No name has a zero byte.
func mark(value string, key ...string) consumed.Entry {
	return consumed.EntryOf("\x00"+strings.Join(key, "\x00"), 0, []byte(value))
}

// EncodeInputs returns the value of plan.Location.Inputs.
func EncodeInputs(inputs []Input) ([]byte, error) { return pack(inputs) }

// DecodeInputs is the opposite of EncodeInputs.
func DecodeInputs(encoded []byte) ([]Input, error) { return unpack[Input](encoded) }
