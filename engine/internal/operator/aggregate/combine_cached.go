package aggregate

import (
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// takeCached folds n records if a cache spares hashing their keys: that of codes, or that of a large dictionary's entries.
func (c *combiner) takeCached(recs layout.Values, n int) (_ coding, done bool) {
	result := uncoded
	if c.benefit.bypassing > 0 || c.watchesGrowth() {
		return result, false
	}
	if c.codes != nil {
		result = c.codes.code(recs, n)
	}
	if result == hopeless {
		c.codes.release()
		c.codes = nil
	}
	switch {
	case c.table.Slots() == 0:
		return result, false
	case result == coded && c.table.Reserve(&batch.Vector{}) && c.codes.find(c.table, c.at[:n]):
		c.addLocated(recs, noneFresh[:n])
	case result != coded && c.entries.Covers(recs.First) && c.locateEntries(recs, n):
		c.addLocated(recs, c.fresh[:n])
	default:
		return result, false
	}
	return result, true
}

// locateEntries fills c.at and c.fresh for n records, as Table.Locate would. It returns false, and adds no key, if the table has to change first.
func (c *combiner) locateEntries(recs layout.Values, n int) bool {
	if c.moves != c.table.Moves() {
		c.moves = c.table.Moves()
		c.entries.Clear()
	}
	missed := c.entries.Find(recs, c.at[:n], &c.keys)
	if !c.table.Reserve(&c.keys) || c.table.Clustered() || c.moves != c.table.Moves() {
		return false
	}
	var fresh [exec.VectorRows]bool
	c.table.Locate(&c.keys, c.places[:], fresh[:])
	clear(c.fresh[:n])
	for k, i := range missed {
		c.at[i], c.fresh[i] = c.places[k], fresh[k]
	}
	c.entries.Learn(c.at[:n])
	return true
}

// addLocated folds records whose places a cache has stored in c.at.
func (c *combiner) addLocated(recs layout.Values, fresh []bool) {
	c.keyer.Normalise(&c.keys, recs.At(c.frequent.Next(len(fresh))), recs.Stride, 1)
	c.frequent.Count(&c.keys, 0)
	c.fold(recs.Field(c.keyed.Value.Offset), fresh)
	c.added(len(fresh))
}
