package localfs

import (
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"syscall"
	"time"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// Stamp identifies the content of a local file, to detect that the file was replaced. Its times are in seconds of Unix
// time.
type Stamp struct {
	Inode   uint64
	Written int64 // when the file was last written
	// At is when the file was listed. In the stamp of an open file, it is when the file last changed in any way, also
	// by a move.
	At int64
	// End identifies the last bytes of the file when it was listed; see EndOf. It is zero if unknown.
	End uint64
	// Nanos is the fraction of Written.
	Nanos int64
}

// StampOf returns the stamp of a file, without its End.
func StampOf(info fs.FileInfo) Stamp {
	s := StampAt(info.ModTime())
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		s.Inode, s.At = stat.Ino, platform.ChangeTime(stat).Sec
	}
	return s
}

// StampAt returns a stamp that has only the time of the last write.
func StampAt(modified time.Time) Stamp {
	return Stamp{Written: modified.Unix(), Nanos: int64(modified.Nanosecond())}
}

// String returns an empty string for the zero stamp.
func (s Stamp) String() string {
	if s == (Stamp{}) {
		return ""
	}
	return fmt.Sprintf("%x@%x@%x@%x@%x", s.Inode, s.Written, s.At, s.End, s.Nanos)
}

// ParseStamp parses the result of String. ok is false if text is not a stamp.
func ParseStamp(text string) (s Stamp, ok bool) {
	_, err := fmt.Sscanf(text, "%x@%x@%x@%x@%x", &s.Inode, &s.Written, &s.At, &s.End, &s.Nanos)
	return s, err == nil
}

// EndOf returns a checksum of the last bytes before an offset. A file that has grown still has the same bytes there. A
// file that was overwritten, for example by cp, has others.
func EndOf(f io.ReaderAt, offset int64) (uint64, error) {
	last := make([]byte, min(offset, 4<<10))
	if n, err := f.ReadAt(last, offset-int64(len(last))); n < len(last) {
		return 0, err
	}
	return 1<<32 | uint64(crc32.Checksum(last, Castagnoli)), nil
}

// Two machines may differ about the time of a file, because file systems and protocols round it. Those without
// fractions may store only even seconds.
const (
	sameTime        = time.Microsecond
	sameRoundedTime = 2 * time.Second
)

// Replaces reports whether an open file differs from the listed one, or is the same file with other content. Machines
// may have separate copies with other inodes and times, if these existed before the listing. For a file that has grown,
// the time says nothing.
func (s Stamp) Replaces(listed Stamp, grown bool) bool {
	apart := time.Unix(s.Written, s.Nanos).Sub(time.Unix(listed.Written, listed.Nanos)).Abs()
	isRounded := s.Nanos == 0 || listed.Nanos == 0
	if s.At < listed.At || apart <= sameTime || isRounded && apart <= sameRoundedTime {
		return false
	}
	return s.Inode != listed.Inode || !grown
}

// FinalMark ends the stamp of a local file that the job records as consumed. Other files may grow while they are read.
// This one may not: no later job would read the rest.
const FinalMark = "@final"

// IsSameVersion reports whether two results of stat, which may be nil, describe the same content.
func IsSameVersion(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return vfs.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
