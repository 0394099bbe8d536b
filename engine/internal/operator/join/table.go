package join

import (
	"math"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/data/layout"
)

// joinTable is the build side of a join. The rows with one key are a group. Once it is made, several attempts may read it at a time.
type joinTable struct {
	side int
	rows int64

	// One of these finds the group of a key:
	ranks *rankIndex
	table *hashtable.Table // of uint32; integer keys are in it as int64

	filter hashFilter // of the keys in table; nil if that is small

	groups  int
	present []bool   // by group: it has a row; nil if all have
	group   []uint32 // by row, or noGroup; nil unless records make results of their own
	starts  []uint32 // by group: where it begins in members, and then the end of the last one; nil if each has one row
	members []uint32 // the rows by group; nil if that is their order

	// The records are in one of these, unless only their keys matter. A function may change a list, so each pair decodes lists again.
	recs     layout.Values
	batches  []arrow.Record
	locators []batch.Locator // of batches
	places   []tableRow      // by row, in batches

	sets []*keyset.Set // by part of the key, as far as there are any: see keyed.Side.Parts
}

// tableRow is a row of joinTable.batches.
type tableRow struct{ record, row uint32 }

// noGroup is the group of a row without a key.
const noGroup = math.MaxUint32

// slotBytes is the size of a slot in the table of a join.
const slotBytes = 24

// keeps says in which form the table of an input keeps its records.
func (j *Operator) keeps(side int) (decoded, batches bool) {
	needed, listed := j.Pairs || j.marks(side) || j.Residual != nil, batch.RowListed(j.In[side].Type.Type) != nil
	return needed && !listed, needed && listed
}

// tableBytes returns the most memory that the table of an input takes, given the size of its batches, which it includes.
func (j *Operator) tableBytes(side int, rows, bytes int64) int64 {
	perRow := int64(4 + 4 + 4 + 1 + 1 + 1) // in group, starts, members, present and filter, and whether it has matched
	if decoded, batches := j.keeps(side); decoded {
		perRow += int64(j.In[side].Type.Size)
	} else if batches {
		perRow += int64(unsafe.Sizeof(tableRow{}))
	}
	if j.In[side].IntegerKind != reflect.Invalid {
		perRow += 8
	} else {
		bytes *= 2 // long keys are copied
	}
	return indexBytes(rows) + perRow*rows + bytes
}

// indexBytes returns the memory for finding the groups of so many rows. A table needs room for a whole vector, even if no key is new.
func indexBytes(rows int64) int64 { return int64(hashtable.SlotsFor(rows+exec.VectorRows)) * slotBytes }

func (t *joinTable) release() {
	exec.ReleaseAll(t.batches)
	t.batches, t.locators = nil, nil
}
