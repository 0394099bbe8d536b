package parquetio

const (
	// likelyRows is how many rows of a row group have to match by the estimate, which knows only the bounds of the values.
	likelyRows = 16
	// trials is how many values between the bounds are tested.
	trials = 4096
)

// likely reports whether some rows of the group will probably match. It assumes that columns are independent, and their values evenly spread.
func (g *group) likely() bool {
	var n int64
	for _, run := range g.runs {
		n += run.to - run.from
	}
	return float64(n)*g.selectivity(&combination{parts: g.open}) >= likelyRows
}

// selectivity estimates the fraction of the rows that match a filter. It is zero if nothing is known.
func (g *group) selectivity(f filter) float64 {
	switch f := f.(type) {
	case *member:
		return f.selectivity(f.extentOf(g.scan.file, g.Group))
	case *combination:
		all, best := 1.0, 0.0
		for _, part := range f.parts {
			s := g.selectivity(part)
			all, best = all*s, max(best, s)
		}
		if f.any {
			return best
		}
		return all
	}
	return 0
}

// selectivity counts ranges of numbers and the keys of a join. A single value does not count, because jobs often search for one that is rare.
func (m *member) selectivity(e extent) float64 {
	if e.keys == nil || e.keys.Width == 0 {
		return 0
	}
	least, matches := keyAt(e.keys, 0), 0
	width := max(uint64(keyAt(e.keys, 1)-least), 1)
	for i := range uint64(trials) {
		key := least + int64(i*0x9e3779b97f4a7c15%width) // even steps could fall between keys that have a stride
		if m.joined != nil {
			matches += one(m.numbers.has(key)) & int(m.joined.Has(key))
		} else if _, isRange := m.numbers.overlap(key, key+1); isRange {
			matches++
		}
	}
	return float64(matches) / trials
}
