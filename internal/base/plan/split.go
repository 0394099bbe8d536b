package plan

import (
	"strings"

	"golang.org/x/text/encoding"
)

// FileRange is a range of one file's bytes.
type FileRange struct {
	Path   string `json:"path"`
	Offset int64  `json:"offset"`
	Length int64  `json:"length"`          // it reaches the end of the file if Offset+Length is Size
	Size   int64  `json:"size"`            // of the whole file when it was listed
	Whole  bool   `json:"whole,omitempty"` // the file can only be read from its beginning: it is compressed
	// Plain is set if the file was examined and can be read starting at any line. The reader examines the beginning of other files.
	Plain bool `json:"plain,omitempty"`
	// Blocks is set if the range stands for the blocks whose midpoints it contains.
	Blocks bool   `json:"blocks,omitempty"`
	Stamp  string `json:"stamp,omitempty"` // changes when the file is replaced; opaque outside its storage
	// Divisible is set if the range may be divided further, at any byte.
	Divisible bool `json:"divisible,omitempty"`
	// Detail is what a table says about the file, such as its deleted rows, in the encoding of its reader.
	Detail string `json:"detail,omitempty"`
	// DamagedAt, unless it is zero, is the offset at which this attempt has found damage. A reader that may notice damage late must stop there.
	DamagedAt int64 `json:"-"`
	// Encoding, unless it is nil, is that of a text without a byte order mark. The source sets it for its reader.
	Encoding encoding.Encoding `json:"-"`
	// StoppedBy, unless it is zero, is an offset in the file that this attempt's reader has not passed. A verification
	// may end at the next checksum.
	StoppedBy int64 `json:"-"`
}

// UnknownVersion ends a FileRange.Stamp that is only a hint, because the content may change while it stays the same.
const UnknownVersion = " ?"

// HasVersion reports whether the file's stamp identifies its content. A reader then refuses any other version.
func (r FileRange) HasVersion() bool {
	return r.Stamp != "" && !strings.HasSuffix(r.Stamp, " ") && !strings.HasSuffix(r.Stamp, UnknownVersion)
}

// Split is a part of a source, or a slice of such a part: ranges of files, a range of items, or splits of a connector.
type Split struct {
	Files []FileRange `json:"files,omitempty"`
	First int64       `json:"first,omitempty"` // the first item
	Count int64       `json:"count,omitempty"` // the number of items
	// Opaque are the splits that a connector has planned, in its own encoding.
	Opaque []string `json:"opaque,omitempty"`

	// OneIn makes the reader return a sample: it divides the records of the blocks into short runs and returns one run in every OneIn,
	// evenly spaced. Zero means all records.
	OneIn int   `json:"one_in,omitempty"`
	Bytes int64 `json:"bytes"` // the estimated size once uncompressed
}

// The limits of Graph.SplitBytes.
const (
	MinSplitBytes = 1 << 10
	MaxSplitBytes = 1 << 40
)

// IsRemote reports whether a split begins with a file in an object store or on a web server. Of the files that URLs name, only these and
// local ones have stamps. The split may be nil.
func IsRemote(s *Split) bool {
	if s == nil || len(s.Files) == 0 {
		return false
	}
	scheme, _, isURL := strings.Cut(s.Files[0].Path, "://")
	return isURL && scheme != "file" && s.Files[0].Stamp != ""
}

// Recorded reports whether a split of a connector's source only has the size that it had in an earlier run. A resumed job has such splits for a
// source that it does not expect to read. If it has to, the source is planned again.
func (s *Split) Recorded() bool { return s.Count > 0 && len(s.Opaque) == 0 }

// Length returns the size of the split's ranges together. An offset in a split counts the bytes of one range after the other.
func (s *Split) Length() (n int64) {
	for i := range s.Files {
		n = AddCapped(n, s.Files[i].Length)
	}
	return n
}

// Slices cuts a split at increasing offsets. It returns nil if one is outside the split, or within a range that is not divisible.
func (s *Split) Slices(cuts []int64) []Split {
	out, begin, length := make([]Split, 1, len(cuts)+1), int64(0), s.Length()
	for _, f := range s.Files {
		for end := AddCapped(begin, f.Length); len(cuts) > 0 && cuts[0] < end; cuts = cuts[1:] {
			head, last := f, &out[len(out)-1]
			if head.Length = cuts[0] - begin; head.Length < 0 || head.Length > 0 && !f.Divisible || head.Length == 0 && len(last.Files) == 0 {
				return nil
			}
			if head.Length > 0 {
				last.Files = append(last.Files, head)
			}
			f.Offset, f.Length, begin, out = f.Offset+head.Length, f.Length-head.Length, cuts[0], append(out, Split{})
		}
		out[len(out)-1].Files, begin = append(out[len(out)-1].Files, f), AddCapped(begin, f.Length)
	}
	if len(cuts) > 0 {
		return nil
	}
	for i := range out {
		out[i].Bytes = Scaled(s.Bytes, out[i].Length(), length)
	}
	return out
}

// These are no rules of the planner, and must not change: programs rely on them in Diff.
const (
	minSplitBytes = 1 << 20
	maxSplitBytes = 64 << 20
	splitsOfTotal = 16     // a small input is cut into about this many splits, so that all cores have work
	maxItemSplits = 10_000 // of one source of items
)

// CountItemSplits returns into how many splits an input of items is cut. Each has about a sixteenth of the total,
// between 1 and 64 MiB. Items of unknown size (ItemBytes is zero) are units of work, and each is a split. There is at
// least one split, even without items, and at most 10,000.
func CountItemSplits(in *Input) int64 {
	n := in.Items
	if in.ItemBytes > 0 {
		total := MulCapped(in.Items, in.ItemBytes)
		n = min(n, CeilDiv(total, min(max(total/splitsOfTotal, minSplitBytes), maxSplitBytes)))
	}
	return min(max(n, 1), maxItemSplits)
}
