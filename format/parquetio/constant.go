package parquetio

import (
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// constantColumn makes the entries of a column that a table has and its file lacks. They are like those of a stored column with a dictionary of
// one value, so conditions and conversions need not know the difference.
type constantColumn struct {
	node *parquet.Node
	dict *chunkDictionary
}

func newConstantColumn(n *parquet.Node) *constantColumn {
	value := flat.NewValues(n.Width())
	value.Add(n.Constant.Value)
	return &constantColumn{n, newChunkDictionary(value)}
}

// add adds entries to p for n entries of the host, whose levels may be nil as in a columnBatch.
func (c *constantColumn) add(p *columnBatch, n int, hostDef, hostRep []uint8) {
	k, values := c.node.Constant, n
	var def []uint8
	if hostDef != nil || hostRep != nil || k.Def < c.node.MaxDef {
		def = make([]uint8, 0, n)
		for i := range n {
			level, rep := k.Def, uint8(0)
			if hostDef != nil && hostDef[i] < k.Within.MaxDef {
				level = hostDef[i]
			}
			if hostRep != nil {
				rep = hostRep[i]
			}
			if rep > k.Within.MaxRep { // a further element of a list that only the host is in
				continue
			}
			if def = append(def, level); c.node.MaxRep > 0 {
				p.rep = append(p.rep, rep)
			}
		}
		n, values = len(def), count(def, c.node.MaxDef)
	}
	p.addLevels(def, n)
	if p.entries += n; p.Len() == 0 {
		p.Values, p.dict = borrowValues(4, p.room), c.dict
	}
	if p.dict != nil {
		p.Zeros(values)
		return
	}
	for range values { // the column was suspended, which has expanded the batch
		p.Add(k.Value)
	}
}

// hasPages reports whether reading a column takes bytes of the file.
func hasPages(n *parquet.Node) bool { return n.Constant == nil || n.Constant.Host != nil }

// chunkOf returns the number of the file's column whose pages are read for a column. That of a column without pages is beyond the file's.
func chunkOf(n *parquet.Node) int {
	if n.Constant != nil && n.Constant.Host != nil {
		return n.Constant.Host.Column
	}
	return n.Column
}
