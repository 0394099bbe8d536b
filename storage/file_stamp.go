package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"strings"
	"syscall"
	"time"

	"fletch/internal/plan"
	"fletch/internal/sys/platform"
)

// stamp identifies the content of a local file, to detect that the file was replaced. Its times are in seconds of Unix
// time.
type stamp struct {
	inode   uint64
	written int64 // when the file was last written
	// at is when the file was listed. In the stamp of an open file, it is when the file last changed in any way, also
	// by a move.
	at int64
	// end identifies the last bytes of the file when it was listed; see endOf. It is zero if unknown.
	end uint64
	// nanos is the fraction of written.
	nanos int64
}

func stampOf(info fs.FileInfo) stamp {
	s := stampAt(info.ModTime())
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		s.inode, s.at = stat.Ino, platform.ChangeTime(stat).Sec
	}
	return s
}

func stampAt(modified time.Time) stamp {
	return stamp{written: modified.Unix(), nanos: int64(modified.Nanosecond())}
}

// String returns an empty string for the zero stamp.
func (s stamp) String() string {
	if s == (stamp{}) {
		return ""
	}
	return fmt.Sprintf("%x@%x@%x@%x@%x", s.inode, s.written, s.at, s.end, s.nanos)
}

// parseStamp parses the result of String. ok is false if text is not a stamp.
func parseStamp(text string) (s stamp, ok bool) {
	_, err := fmt.Sscanf(text, "%x@%x@%x@%x@%x", &s.inode, &s.written, &s.at, &s.end, &s.nanos)
	return s, err == nil
}

// Version returns a text that changes when the content of a listed file does, and is the same in every listing until then. It is empty for
// standard input, and if the file's provider knows no versions.
func Version(r plan.FileRange) string {
	if r.Stamp == "" || strings.HasSuffix(r.Stamp, UnknownVersion) || stdinOf(r.Path) != nil {
		return ""
	}
	if s, ok := parseStamp(r.Stamp); ok && schemeOf(r.Path) == "" {
		return fmt.Sprintf("%x@%x.%x@%x", r.Size, s.written, s.nanos, s.end)
	}
	return fmt.Sprintf("%x@%s", r.Size, r.Stamp)
}

// endOf returns a checksum of the last bytes before an offset. A file that has grown still has the same bytes there. A
// file that was overwritten, for example by cp, has others.
func endOf(f io.ReaderAt, offset int64) (uint64, error) {
	last := make([]byte, min(offset, 4<<10))
	if n, err := f.ReadAt(last, offset-int64(len(last))); n < len(last) {
		return 0, err
	}
	return 1<<32 | uint64(crc32.Checksum(last, castagnoli)), nil
}

// Two machines may differ about the time of a file, because file systems and protocols round it. Those without
// fractions may store only even seconds.
const (
	sameTime        = time.Microsecond
	sameRoundedTime = 2 * time.Second
)

// replaces reports whether an open file differs from the listed one, or is the same file with other content. Machines
// may have separate copies with other inodes and times, if these existed before the listing. For a file that has grown,
// the time says nothing.
func (s stamp) replaces(listed stamp, grown bool) bool {
	apart := time.Unix(s.written, s.nanos).Sub(time.Unix(listed.written, listed.nanos)).Abs()
	isRounded := s.nanos == 0 || listed.nanos == 0
	if s.at < listed.at || apart <= sameTime || isRounded && apart <= sameRoundedTime {
		return false
	}
	return s.inode != listed.inode || !grown
}

// listedFile is a local file whose listed content must not change until it is closed.
type listedFile struct {
	*openFile
	name string
	size int64 // when it was listed
	was  stamp
	// final forbids it to grow: see finalMark.
	final bool
}

// check returns an error if the file no longer has the listed content.
func (f *listedFile) check(size int64, now stamp) error {
	grown := size > f.size
	switch {
	case size < f.size:
		return shorter(f.name, f.size, size)
	case now.replaces(f.was, grown):
		return Replaced(f.name)
	case !grown && now.at < f.was.at || f.was.end == 0:
		return nil
	}
	end, err := endOf(f, f.size)
	if err == nil && end != f.was.end {
		err = Replaced(f.name)
	}
	return err
}

// Close fails if the file was changed while it was read, except by appending to one that is not final.
func (f *listedFile) Close() error {
	info, err := f.Stat()
	if err == nil && f.final && info.Size() > f.size {
		err = changedDuringJob(f.name)
	} else if err == nil && (info.Size() != f.opened.Size() || !info.ModTime().Equal(f.opened.ModTime())) {
		err = f.check(info.Size(), stampOf(info))
	}
	return errors.Join(err, f.openFile.Close())
}

// finalMark ends the stamp of a local file that the job records as consumed. Other files may grow while they are read.
// This one may not: no later job would read the rest.
const finalMark = "@final"

func markFinal(splits []plan.Split) {
	for _, s := range splits {
		for i := range s.Files {
			if schemeOf(s.Files[i].Path) == "" { // an object can't grow
				s.Files[i].Stamp += finalMark
			}
		}
	}
}
