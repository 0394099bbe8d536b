package shuffle

import (
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch/gather"
)

// maxSpareBytes limits the builders that one port leaves, which no budget counts.
const maxSpareBytes = 16 << 20

// spareBuilders passes the empty builders of a port on to the next one like it. With many partitions and small tasks, growing new ones would take as
// long as filling them. The garbage collector frees those that nothing takes.
type spareBuilders struct {
	pools sync.Map // a *sync.Pool of *[]*gather.Builder, by portKind
}

type portKind struct {
	schema     *arrow.Schema
	partitions int
}

func (s *spareBuilders) pool(p *Port) *sync.Pool {
	pool, _ := s.pools.LoadOrStore(portKind{p.schema, len(p.blocks)}, new(sync.Pool))
	return pool.(*sync.Pool)
}

// take gives a new port spare builders, as far as they fit its writer's buffers.
func (s *spareBuilders) take(p *Port) {
	spare, ok := s.pool(p).Get().(*[]*gather.Builder)
	for i, w := 0, p.writer; ok && i < len(*spare); i++ {
		if b := (*spare)[i]; b != nil && w.buffered+b.Capacity() <= w.bufferBytes {
			p.blocks[i].builder, p.blocks[i].capacity = b, b.Capacity()
			w.buffered += b.Capacity()
		}
	}
}

// put takes the builders of a port, which are empty.
func (s *spareBuilders) put(p *Port) {
	spare := make([]*gather.Builder, len(p.blocks))
	for i := range p.blocks {
		b := &p.blocks[i]
		p.writer.buffered -= b.capacity
		if b.capacity <= maxSpareBytes/int64(len(spare)) {
			spare[i] = b.builder
		}
		b.builder, b.capacity = nil, 0
	}
	s.pool(p).Put(&spare)
}
