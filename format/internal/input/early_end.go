package input

import (
	"errors"
	"fmt"
	"io"

	"fletch/engine/exec"
	"fletch/internal/data/bufpool"
	"fletch/internal/files/readnotes"
)

// A reader that stops early, as under a Limit, has returned text that no checksum has confirmed. It reads on to the
// checksum only if that is near, because such a job must not take as long as reading the whole file.
const (
	NearStoredBytes = 1 << 20
	NearTextBytes   = 16 << 20
)

// checkRest reports to package readnotes if the text that was read may be garbled. That is no error, because the damage
// may just as well be in the rest.
func (f *File) checkRest() {
	if f.text == nil || f.text.packed.open == nil || f.pos == 0 || f.ended {
		return
	}
	read, err := f.pos, f.damage
	if err == nil && f.in.Size-f.text.file.n <= NearStoredBytes {
		buf := bufpool.Unzeroed(bufferBytes)
		for err == nil && !f.ended && f.text.verified.plain < read && f.pos < read+NearTextBytes {
			_, _, err = f.fillText(buf)
		}
	}
	if d := exec.DamageOf(err); d != nil && d.Offset < read && !errors.Is(err, io.ErrUnexpectedEOF) {
		readnotes.ReportDoubt(f.ctx, fmt.Errorf("%w; its earlier records may be garbled", err))
	}
}
