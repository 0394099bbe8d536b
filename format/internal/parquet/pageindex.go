package parquet

import "errors"

// PagePlace is where a page of a column is, and its first row in the row group.
type PagePlace struct{ Start, Bytes, Row int64 }

// ReadOffsetIndex decodes the places of a column's data pages. They are in the order of their rows, within the chunk.
// It returns nil if the index is damaged.
func ReadOffsetIndex(data []byte, c *Chunk, rows int64) []PagePlace {
	d := &decoder{data: data, typ: thriftStruct}
	var places []PagePlace
	d.structure(func(id int) {
		if id != 1 {
			return
		}
		d.list(func() {
			var p PagePlace
			d.structure(func(id int) {
				if id >= 1 && id <= 3 {
					*[...]*int64{&p.Start, &p.Bytes, &p.Row}[id-1] = d.count()
				}
			})
			last := PagePlace{Start: c.Start, Row: -1}
			if len(places) > 0 {
				last = places[len(places)-1]
			}
			if p.Row <= last.Row || p.Row >= max(rows, 1) || p.Start < last.Start+last.Bytes || p.Bytes > c.Start+c.Bytes-p.Start {
				d.fail(errors.New("its pages are not in order"))
			}
			places = append(places, p)
		})
	})
	if d.err != nil || len(places) == 0 || places[0].Row != 0 {
		return nil
	}
	return places
}

// ReadColumnIndex decodes the statistics of a column's data pages. It returns nil if they are damaged or incomplete.
func ReadColumnIndex(data []byte, pages int) []Statistics {
	d := &decoder{data: data, typ: thriftStruct}
	stats := make([]Statistics, pages)
	for i := range stats {
		stats[i].Nulls = -1
	}
	lists := 0
	d.structure(func(id int) {
		if id < 1 || id > 3 && id != 5 {
			return
		}
		i := 0
		d.list(func() {
			if i == pages {
				d.fail(errors.New("it has more pages than there are"))
				return
			}
			switch id {
			case 1:
				stats[i].AllNull = d.bool()
			case 2:
				stats[i].Min = d.binary()
			case 3:
				stats[i].Max = d.binary()
			case 5:
				stats[i].Nulls = d.int64()
			}
			i++
		})
		if i == pages && id != 5 {
			lists++
		}
	})
	if d.err != nil || lists != 3 {
		return nil
	}
	return stats
}
