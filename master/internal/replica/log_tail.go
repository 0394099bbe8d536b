package replica

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"fletch/internal/base/sys/durable"
)

// tail describes the last file of the log, up to the end of its last complete write.
type tail struct {
	end     int // 0 if no write is complete
	entries int
	index   int // where the index starts; 0 if the file is not sealed
}

// readTail finds the last complete write. Only the last write can have been interrupted: if an entry follows a commit,
// the commit's write was complete.
func readTail(content []byte) tail {
	var before, last, now tail
	complete := true // the last write that has a commit
	for f := range logFrames(content, segmentHeader) {
		switch f.kind {
		case entryFrame:
			now.entries++
		case indexFrame:
			now.index = f.start + frameBytes
		case commitFrame:
			complete = crc32.Checksum(content[last.end:f.start], castagnoli) == f.value
			now.end = f.end
			before, last = last, now
		}
	}
	if complete || now.entries > last.entries {
		return last
	}
	return before
}

// isFollowed reports whether rest, which follows the end that readTail found, contains a complete write. raft-wal starts
// a write only after the previous one is on the disk. So in that case the previous write was not interrupted, but
// damaged later.
func isFollowed(rest []byte) bool {
	for at := 0; at+frameBytes <= len(rest); at += frameBytes {
		if rest[at] == commitFrame && startsWithCompleteWrite(rest[at+frameBytes:]) {
			return true
		}
	}
	return false
}

// startsWithCompleteWrite reports whether content starts with a complete write.
func startsWithCompleteWrite(content []byte) bool {
	for f := range logFrames(content, 0) {
		if f.kind == commitFrame {
			return f.start > 0 && crc32.Checksum(content[:f.start], castagnoli) == f.value
		}
	}
	return false
}

// repairTail prepares the last file on the list for raft-wal, which can't handle everything that a crash or a full disk
// leaves there. It returns the updated list. If the last file is sealed, raft-wal would still try to write to it, and
// refuse every entry.
//
// What a crash or a full disk leaves, and the repair:
//
//	a listed file that does not exist        none: raft-wal creates it
//	a short file without a complete write    remove it
//	an incomplete last write                 overwrite it with zeros; it was never acknowledged
//	a complete write without its fsync       sync the file, because raft will acknowledge these entries without writing them again
//	a full file with its index, still last   add the next file to the list
//
// No repair changes a complete write, and each can be repeated, so a crash during the repair does no harm. A complete write after an incomplete
// one can't result from a crash, and is reported as damage.
func repairTail(dir string, list types.PersistentState) (types.PersistentState, error) {
	n := len(list.Segments)
	if n == 0 || !list.Segments[n-1].SealTime.IsZero() {
		return list, nil
	}
	info := list.Segments[n-1]
	f, err := os.OpenFile(filepath.Join(dir, segment.FileName(info)), os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return list, nil // raft-wal creates it
	}
	if err != nil {
		return list, err
	}
	defer f.Close() // its writes are synced
	content, size, err := readWritten(f)
	if err != nil {
		return list, err
	}
	t := readTail(content)
	if isFollowed(content[t.end:]) {
		return list, fmt.Errorf("%s, after byte %d: %w", f.Name(), t.end, errDamaged)
	}
	if t.end == 0 && size < int64(info.SizeLimit) {
		return list, os.Remove(f.Name()) // there was no room for it: raft-wal creates it again, and reserves the space at once
	}
	err = clearRest(f, content, t.end)
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = durable.SyncDir(dir) // raft-wal syncs the name of a file that it creates, but not of one that it finds
	}
	if err != nil || t.index == 0 {
		return list, err
	}
	return withNext(list, t), nil
}

// readWritten returns the content of a file of the log without the blocks of zeros at its end, and the file's size. The file is preallocated,
// so it may be mostly zeros. A block ends at a multiple of frameBytes, so no frame's header is cut.
func readWritten(f *os.File) (content []byte, size int64, err error) {
	const blockBytes = 64 << 10
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	block, zeros := make([]byte, blockBytes), make([]byte, blockBytes)
	end := size
	for end > 0 {
		start := (end - 1) / blockBytes * blockBytes
		n, err := f.ReadAt(block[:end-start], start)
		if err != nil {
			return nil, 0, err
		}
		if !bytes.Equal(block[:n], zeros[:n]) {
			break
		}
		end = start
	}
	content = make([]byte, end)
	_, err = f.ReadAt(content, 0)
	return content, size, err
}

// clearRest overwrites the remains of an interrupted write with zeros. raft-wal might take them for a seal.
func clearRest(f *os.File, content []byte, end int) error {
	rest := bytes.TrimRight(content[end:], "\x00")
	if len(rest) == 0 {
		return nil
	}
	_, err := f.WriteAt(make([]byte, len(rest)), int64(end))
	return err
}

// withNext marks the last file as sealed, and adds the next file to the list.
func withNext(list types.PersistentState, t tail) types.PersistentState {
	segments, now := slices.Clone(list.Segments), time.Now()
	full := &segments[len(segments)-1]
	full.SealTime, full.IndexStart, full.MaxIndex = now, uint64(t.index), full.BaseIndex+uint64(t.entries)-1
	first := full.MaxIndex + 1
	next := types.SegmentInfo{ID: list.NextSegmentID, BaseIndex: first, MinIndex: first, Codec: full.Codec, SizeLimit: full.SizeLimit, CreateTime: now}
	return types.PersistentState{NextSegmentID: next.ID + 1, Segments: append(segments, next)}
}
