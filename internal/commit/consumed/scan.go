package consumed

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"fletch/fault"
	"fletch/internal/commit/manifest"
)

// A list is the header, and then entries in the order of their keys. The manifest has its length and its checksum.
const (
	format = 1
	header = "fletch-consumed\x01"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrDamaged means that a list is missing, or is not what the manifest describes.
var ErrDamaged = errors.New("its list of consumed files is damaged or missing")

// Damaged returns an error that wraps ErrDamaged.
func Damaged(d *manifest.Consumed, why string) error {
	return permanentf("%w: %.200q %s: restore it from a copy of the output, or run the job once with --adopt, which records all present input "+
		"files as consumed and reads none", ErrDamaged, d.Name, why)
}

// Check returns an error if a manifest describes a list that can't be read. Call it before the name or the size is used.
func Check(d *manifest.Consumed) error {
	switch size := d.Bytes - int64(len(header)); {
	case d.Format > format:
		return permanentf("its list of consumed files has format %d, and this program knows only %d: build the job with a later release of Fletch", d.Format, format)
	case d.Format < format || !manifest.IsConsumed(d.Name) || d.Bytes < int64(len(header)) || size%entryBytes != 0 || size/entryBytes != d.Rows:
		return Damaged(d, "has an invalid description in "+manifest.Name)
	}
	return nil
}

// scan calls f with each entry of a list. The entries count only if scan returns nil, because the checksum is known at the end.
func scan(list io.Reader, d *manifest.Consumed, f func(Entry) error) error {
	if err := Check(d); err != nil {
		return err
	}
	sum := crc32.New(castagnoli)
	r := bufio.NewReaderSize(io.TeeReader(list, sum), 64<<10)
	var e, last Entry
	for i := int64(-1); i < d.Rows; i++ { // the header is as long as an entry
		_, err := io.ReadFull(r, e[:])
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			return Damaged(d, "is too short")
		case err != nil:
			return err
		case i < 0 && string(e[:]) != header, i > 0 && compare(last, e) >= 0:
			return Damaged(d, "has other content than was written")
		case i >= 0:
			if err := f(e); err != nil {
				return err
			}
		}
		last = e
	}
	switch _, err := r.ReadByte(); {
	case err == nil:
		return Damaged(d, "is too long")
	case !errors.Is(err, io.EOF):
		return err
	case sum.Sum32() != d.Sum():
		return Damaged(d, "has another checksum than "+manifest.Name+" says")
	}
	return nil
}

func permanentf(text string, args ...any) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf(text, args...))
}
