package replica

import (
	"encoding/binary"
	"iter"
)

// raft-wal does not export the layout of its files, but a master has to repair them, and to read them on a full disk:
// see docs/internals/tricks.md.
//
// A file has a header and then frames, which are aligned to 8 bytes. There is a frame for each entry. Each write
// ends with a commit frame, which has the write's checksum. The write that fills the file also has an index of all
// entries, which seals the file. After that raft-wal adds the next file to the list, and creates it.
const (
	segmentHeader = 32 // bytes
	frameBytes    = 8  // of a frame's header; frames are also aligned to this

	// The kinds of frames.
	entryFrame  = 1
	indexFrame  = 2
	commitFrame = 3
)

// logFrame is a frame in a file of the log.
type logFrame struct {
	kind       byte
	value      uint32 // a commit's checksum, or else the length of the payload
	start, end int    // an interrupted frame may end after the file
}

// logFrames yields the frames from an offset on, up to the first bytes that are not a frame's header.
func logFrames(content []byte, from int) iter.Seq[logFrame] {
	return func(yield func(logFrame) bool) {
		for at := from; at+frameBytes <= len(content); {
			f := logFrame{content[at], binary.LittleEndian.Uint32(content[at+4:]), at, at + frameBytes}
			if f.kind != commitFrame {
				f.end += (int(f.value) + frameBytes - 1) / frameBytes * frameBytes
			}
			if f.kind < entryFrame || f.kind > commitFrame || !yield(f) {
				return
			}
			at = f.end
		}
	}
}
