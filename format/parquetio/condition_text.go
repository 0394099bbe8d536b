package parquetio

import (
	"bytes"
	"slices"

	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// matchTexts keeps the rows whose strings pass the test of a filter. All have one. An entry of a dictionary is tested once.
func matchTexts(f filter, p *columnBatch, rows []uint32, test func(string) bool) []uint32 {
	values, at := p.stored(rows)
	defer bufpool.PutSlice(at)
	kept := 0
	if memo := p.dict.memoOf(f); memo != nil {
		for i, entry := range at[:len(rows)] {
			if memo[entry] == untested {
				memo[entry] = uint8(one(test(textAt(values, int(entry)))))
			}
			rows[kept] = rows[i]
			kept += int(memo[entry])
		}
		return rows[:kept]
	}
	for i, row := range rows {
		rows[kept] = row
		kept += one(test(textAt(values, int(at[i]))))
	}
	return rows[:kept]
}

// substring matches the rows whose string in a column contains a needle, or ends with it.
type substring struct {
	*statistics
	needle []byte
	suffix bool
}

func (s *substring) reads() []int { return []int{s.column} }

func (s *substring) prune(*file, *parquet.Group) (spans[int64], filter, error) {
	return everything, s, nil
}

func (s *substring) test(text string) bool {
	view := zerocopy.StringBytes(text)
	if s.suffix {
		return bytes.HasSuffix(view, s.needle)
	}
	return bytes.Contains(view, s.needle)
}

func (s *substring) match(batches []*columnBatch, rows []uint32) ([]uint32, error) {
	p := batches[s.column]
	if rows = p.having(rows, true); len(rows) == 0 {
		return rows, nil
	}
	if s.keys.Convert != nil {
		texts, i := p.converted(p.positions(rows), s.keys, nil), -1
		return slices.DeleteFunc(rows, func(uint32) bool { i++; return !s.test(textAt(texts, i)) }), nil
	}
	if s.suffix || p.dict != nil && !p.viewed() || len(rows) < p.rows/8 {
		return matchTexts(s, p, rows, s.test), nil
	}
	return s.search(p, rows), nil
}

// search is match for strings that lie in the order of their rows. One search passes all that lack the needle.
func (s *substring) search(p *columnBatch, rows []uint32) []uint32 {
	values, at := p.stored(rows)
	defer bufpool.PutSlice(at)
	text, kept, found := values.Bytes[:values.Offsets[at[len(at)-1]+1]], 0, -1
	for i, row := range rows {
		from, to := int(values.Offsets[at[i]]), int(values.Offsets[at[i]+1])
		if found < from {
			if found = from + parquet.Index(text[from:], s.needle); found < from {
				break
			}
		}
		rows[kept] = row
		kept += one(found+len(s.needle) <= to)
	}
	return rows[:kept]
}
