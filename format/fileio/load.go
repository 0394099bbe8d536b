package fileio

import (
	"io"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
)

// Content of an unknown length is read in buffers, which grow from minBuffer to maxBuffer bytes.
const (
	minBuffer = 32 << 10
	maxBuffer = 1 << 20
)

// load reads all of r, which is expected to have size bytes. h takes the memory before it is allocated.
//
// The size of a member may be a lie, and that of a compressed file says nothing of its content. So beyond the size of the file, memory is
// taken only as bytes arrive. They are collected in buffers and joined once: a buffer that grows would leave copies of itself behind, which
// together are twice as large as the content.
func (s *entries) load(h *input.Hold, r io.Reader, size int64) ([]byte, error) {
	var buffers [][]byte
	var total int64
	for more := min(size, s.file.in.Size, 1<<60) + 1; ; more = min(total/2+minBuffer, maxBuffer) {
		if rest := size - total; 0 <= rest && rest < more {
			more = rest + 1 // one more byte, to see the end
		}
		if err := s.reserve(h, more, " does not fit into memory: read it as a stream with fileio.Process. To hold it"); err != nil {
			return nil, err
		}
		buffer := make([]byte, more)
		n, err := input.Fill(r, buffer)
		buffers, total = append(buffers, buffer[:n]), total+int64(n)
		if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage
			return join(buffers, total, total > s.task.Share()/copiedShare), nil
		} else if err != nil {
			return nil, err
		}
	}
}

// copiedShare is the inverse of the part of a task's memory that may be resident twice while it is joined.
const copiedShare = 8

// join returns the bytes of the buffers, which must not be used again. With release, each part of them goes back to the kernel as soon as it
// is copied. The pages of the result become resident only as they are written, so the content is resident once.
func join(buffers [][]byte, total int64, release bool) []byte {
	if len(buffers[0]) == int(total) {
		return buffers[0][:total:total]
	}
	all := bufpool.Unzeroed(int(total))[:0]
	for _, rest := range buffers {
		for len(rest) > 0 {
			part := rest[:min(len(rest), maxBuffer)]
			if all, rest = append(all, part...), rest[len(part):]; release {
				releasePages(part)
			}
		}
	}
	return all
}

// releasePages frees the whole pages within b, whose contents are then undefined. macOS frees them only when it needs them.
func releasePages(b []byte) {
	page := os.Getpagesize()
	b = b[min(int(-uintptr(unsafe.Pointer(unsafe.SliceData(b)))%uintptr(page)), len(b)):]
	unix.Madvise(b[:len(b)/page*page], unix.MADV_DONTNEED) //nolint:errcheck // otherwise the collector frees them later
}
