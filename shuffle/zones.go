package shuffle

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/data/zone"
)

// zoneListBytes is about what a block needs to remember one zone.
const zoneListBytes = 16

// defineZones gives the measured pieces of a record the definitions of those time zones that are new in their blocks.
// A block is always read from its beginning, so it defines each zone once.
func (p *Port) defineZones(rec arrow.Record, parts []uint32) {
	var all zone.Set
	if all.AddBatch(rec); len(all) == 0 {
		return
	}
	if p.defined == nil {
		p.defined = make([]zone.Set, len(p.blocks))
		p.defines = map[uint32]zone.Set{}
	}
	for i := range p.pieces {
		piece := &p.pieces[i]
		defined := &p.defined[parts[piece.Rows[0]]]
		if defined.Contains(all) {
			continue
		}
		used := all
		if len(all) > 1 { // one zone is not worth a search
			used = nil
			used.AddRows(rec, piece.Rows)
		}
		if fresh := defined.AddNew(used); len(fresh) > 0 {
			p.writer.list(int64(len(fresh)) * zoneListBytes)
			p.defines[piece.Rows[0]] = fresh
			piece.Bytes += magicBytes + fresh.DefinitionBytes()
		}
	}
}

// beginPiece appends what precedes the packed rows of a piece in its frame.
func (p *Port) beginPiece(dst []byte, piece *gather.Piece) []byte {
	dst = frame.Begin(dst)
	if zones := p.defines[piece.Rows[0]]; zones != nil {
		dst = zones.AppendDefinitions(binary.LittleEndian.AppendUint32(dst, zonesMagic))
		delete(p.defines, piece.Rows[0])
	}
	return binary.LittleEndian.AppendUint32(dst, packedMagic)
}
