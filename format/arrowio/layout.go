package arrowio

import (
	"encoding/binary"
	"fmt"
	"math"

	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/internal/base/data/arrowmeta"
)

// part is one column of a record batch: its length and its buffers.
type part struct {
	*column
	rows, nulls int64
	buffers     []extent
	inner       []part
}

// extent is a byte range of a message's body.
type extent struct{ from, to int64 }

// layout says where the columns of a record batch are. Its fields are what is left of the batch's lists.
type layout struct {
	nodes, buffers arrowmeta.Pairs
	variadics      []byte
	bodyBytes      int64
}

func newLayout(batch flatbuffers.Table, bodyBytes int64) *layout {
	return &layout{
		nodes: arrowmeta.Nodes(batch), buffers: arrowmeta.Buffers(batch),
		variadics: arrowmeta.Vector(batch, arrowmeta.SlotBatchVariadics, 8), bodyBytes: bodyBytes,
	}
}

// next returns the next column of the batch, which is c.
func (l *layout) next(c *column) part {
	p := part{column: c}
	p.rows, p.nulls = l.nodes.Next()
	if p.rows < 0 || p.rows > math.MaxInt32 {
		panic(fmt.Sprintf("column %s has %d values", c.Name, p.rows))
	}
	buffers := len(c.widths)
	if c.views {
		more := binary.LittleEndian.Uint64(l.variadics)
		l.variadics = l.variadics[8:]
		buffers += int(min(more, uint64(len(l.buffers)))) // too many make the loop panic
	}
	for range buffers {
		at, n := l.buffers.Next()
		if at < 0 || n < 0 || at > l.bodyBytes || n > l.bodyBytes-at {
			panic(fmt.Sprintf("column %s is not within its batch", c.Name))
		}
		p.buffers = append(p.buffers, extent{at, at + n})
	}
	for _, inner := range c.inner { // indices have none: these are in the dictionary
		p.inner = append(p.inner, l.next(inner))
	}
	return p
}

// extents adds the extents of the body that have the values of a column.
func (p *part) extents(all []extent) []extent {
	for _, b := range p.buffers {
		if b.from < b.to {
			all = append(all, b)
		}
	}
	for i := range p.inner {
		all = p.inner[i].extents(all)
	}
	return all
}
