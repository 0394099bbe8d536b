package ledger

import (
	"bytes"
	"encoding/binary"
	"path"
	"slices"
	"strings"
	"time"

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
	// Part identifies it by the entry that has written it, if it is a part of an output.
	Part string `json:"part,omitempty"`
	// Hashed is its entry in the index, if that does not follow from the other fields.
	Hashed []byte `json:"hashed,omitempty"`
}

// Use says what a run has done with an input.
type Use string

// The uses. All but Loaded add the input to the run's position.
const (
	Consumed Use = ""
	Loaded   Use = "loaded" // it was read by a source that is not tracked
	Moved    Use = "moved"  // it was not read, because the output has its rows
	Adopted  Use = "adopted"
	Skipped  Use = "skipped" // it was not read, and a redo can still add its rows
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

var compressions = []string{".gz", ".zst", ".bz2", ".xz", ".deflate"}

func uncompressed(name string) string {
	if suffix := path.Ext(name); slices.Contains(compressions, suffix) {
		return strings.TrimSuffix(name, suffix)
	}
	return name
}

// IsMoveOf reports whether a file on a disk has the size, the time and the fingerprint of an earlier one.
func (in Input) IsMoveOf(was Input) bool {
	sameStamp := in.OnDisk() && in.Size == was.Size && in.Version == was.Version
	sameHead := was.Head != "" && (was.Head == in.Head || was.Head == in.storedHead)
	sameTail := in.Tail == was.Tail || was.Head == in.storedHead
	return sameStamp && sameHead && sameTail
}

// indexEntries returns what makes an input count as consumed in a position.
func (in Input) indexEntries(s consumed.Salt) []consumed.Entry {
	entries := []consumed.Entry{in.Entry().Salted(s)}
	if in.Part != "" {
		entries = append(entries, partMark(in.Part).Salted(s))
	}
	return entries
}

// mark returns an entry of the index that stands for something other than a file. No name has a zero byte.
func mark(key ...string) consumed.Entry {
	return consumed.EntryOf("\x00"+strings.Join(key, "\x00"), 0, nil)
}

// EncodeInputs returns the value of plan.Location.Inputs.
func EncodeInputs(inputs []Input) ([]byte, error) { return pack(inputs) }

// DecodeInputs is the opposite of EncodeInputs.
func DecodeInputs(encoded []byte) ([]Input, error) { return unpack[Input](encoded) }
