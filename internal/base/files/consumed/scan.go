package consumed

import (
	"errors"
	"hash/crc32"
	"io"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
)

// A list is the header, and then entries in the order of their keys. The manifest has its length and its checksum.
const (
	// format is the only one that is written. All have the same layout, but format 1 has no Space, and 2 no Salt.
	format = 3
	header = "fletch-consumed\x01"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrDamaged means that a list is missing, or is not what the manifest describes.
var ErrDamaged = errors.New("its list of consumed files is damaged or missing")

// Damaged returns an error that wraps ErrDamaged.
func Damaged(d *manifest.Consumed, why string) error {
	return fault.Permanentf("%w: %.200q %s", ErrDamaged, d.Name, why)
}

// Check returns an error if a manifest describes a list that can't be read. Call it before the name or the size is used.
func Check(d *manifest.Consumed) error {
	switch size := d.Bytes - int64(len(header)); {
	case d.Format > format:
		return fault.Permanentf("its list of consumed files has format %d, and this program knows only %d: build the job with a later release of Fletch", d.Format, format)
	case d.Format < 1 || !manifest.IsConsumed(d.Name) || d.Bytes < int64(len(header)) || size%entryBytes != 0 || size/entryBytes != d.Rows:
		return Damaged(d, "has an invalid description in "+manifest.Name)
	}
	return nil
}

// scanEntries is how many entries scan reads at once.
const scanEntries = 4 << 10

// scan calls f with each entry of a list. The entries count only if scan returns nil, because the checksum is known at the end.
func scan(list io.Reader, d *manifest.Consumed, f func(Entry) error) error {
	if err := Check(d); err != nil {
		return err
	}
	sum := crc32.New(castagnoli)
	r, room := io.TeeReader(list, sum), make([]byte, min(d.Bytes, scanEntries*entryBytes))
	var last Entry
	for i := int64(-1); i < d.Rows; { // the header is as long as an entry
		text := room[:min(d.Rows-i, scanEntries)*entryBytes]
		if _, err := io.ReadFull(r, text); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return Damaged(d, "is too short")
		} else if err != nil {
			return err
		}
		for ; len(text) > 0; text, i = text[entryBytes:], i+1 {
			e := Entry(text)
			if i < 0 && string(e[:]) != header || i > 0 && compare(last, e) >= 0 {
				return Damaged(d, "has other content than was written")
			}
			if last = e; i < 0 {
				continue
			}
			if err := f(e); err != nil {
				return err
			}
		}
	}
	switch _, err := io.ReadFull(r, room[:1]); {
	case err == nil:
		return Damaged(d, "is too long")
	case !errors.Is(err, io.EOF):
		return err
	case sum.Sum32() != d.Sum():
		return Damaged(d, "has another checksum than "+manifest.Name+" says")
	}
	return nil
}
