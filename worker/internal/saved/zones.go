package saved

import (
	"bytes"
	"encoding/binary"
	"errors"

	"fletch/internal/base/data/zone"
)

// The times in a segment's columns are in UTC, because other programs read them. Their zones are at the end of Arrow's
// footer, where such programs do not look: the appendix, its length and zonesMagic.
const (
	zonesMagic = "FLZONES1"
	tailBytes  = 10 // of an Arrow file: the footer's length and the magic
)

// withZones adds an appendix to the footer of an Arrow file, unless it is empty.
func withZones(content []byte, zones *zone.Appendix) []byte {
	if zones.Empty() {
		return content
	}
	end := len(content) - tailBytes
	tail := bytes.Clone(content[end:])
	content = zones.Append(content[:end])
	content = binary.LittleEndian.AppendUint32(content, uint32(len(content)-end))
	content = append(content, zonesMagic...)
	binary.LittleEndian.PutUint32(tail, binary.LittleEndian.Uint32(tail)+uint32(len(content)-end))
	return append(content, tail...)
}

// zonesOf returns the appendix of a file, given its footer and tail. It is empty if the file has none.
func zonesOf(footer []byte) (*zone.Appendix, error) {
	footer, found := bytes.CutSuffix(footer[:len(footer)-tailBytes], []byte(zonesMagic))
	if !found {
		return new(zone.Appendix), nil
	}
	end := len(footer) - 4
	if end < 0 || int(binary.LittleEndian.Uint32(footer[end:])) > end {
		return nil, errors.New("its time zones are longer than its footer")
	}
	return zone.ParseAppendix(footer[end-int(binary.LittleEndian.Uint32(footer[end:])) : end])
}
