package dbbench

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"fletch/bench/chunks"
)

// Join describes the two tables, X and Big. Nine tenths of the keys on either side are also on the other.
type Join struct {
	Rows       int64 // of each table
	MediumRows int64 // distinct values of id2; a thousandth of the rows in db-benchmark
	Seed       uint64
}

// X describes the CSV file of the first table:
//
//	id1            few keys: one for each million rows
//	id2            MediumRows keys, uniform
//	id3            the join keys, which occur only once
//	id4, id5, id6  the same three keys as names: id42
//	v1             numbers from 0 to 100 with up to six digits after the point
func (j Join) X() (chunks.File, error) {
	return j.file("x", j.fillX)
}

// Big describes the CSV file of the table that has the size and the keys of X, each id3 only once, and v2.
func (j Join) Big() (chunks.File, error) {
	return j.file("big", j.fillBig)
}

func (j Join) file(table string, fill func([]byte, int64) []byte) (chunks.File, error) {
	if j.Rows < 1 || j.MediumRows < 1 {
		return chunks.File{}, errors.New("a table to join needs at least one row")
	}
	return chunks.File{
		Name:   fmt.Sprintf("join-%s-%d-by-%d-rows-seed-%d.csv", table, j.Rows, j.MediumRows, j.Seed),
		Chunks: (j.Rows + chunkRows - 1) / chunkRows,
		Fill:   fill,
	}, nil
}

// The keys of id1, id2 and id3.
func (j Join) few() keys    { return newKeys(max(1, j.Rows/1_000_000)) }
func (j Join) joined() keys { return newKeys(j.MediumRows) }
func (j Join) single() keys { return newKeys(j.Rows) }

func (j Join) fillX(b []byte, n int64) []byte {
	b = b[:0]
	if n == 0 {
		b = append(b, "id1,id2,id3,id4,id5,id6,v1\n"...)
	}
	few, joined, single := j.few(), j.joined(), j.single()
	random := rand.NewPCG(j.Seed, uint64(2*n))
	for row := n * chunkRows; row < min((n+1)*chunkRows, j.Rows); row++ {
		b = appendKeys(b, few.left(draw(random, few.n)), joined.left(draw(random, joined.n)), single.left(row))
		b = appendPercent(b, random)
	}
	return b
}

func (j Join) fillBig(b []byte, n int64) []byte {
	b = b[:0]
	if n == 0 {
		b = append(b, "id1,id2,id3,id4,id5,id6,v2\n"...)
	}
	few, joined, single, shuffled := j.few(), j.joined(), j.single(), newPermutation(j.Rows)
	random := rand.NewPCG(j.Seed+1, uint64(2*n+1))
	for row := n * chunkRows; row < min((n+1)*chunkRows, j.Rows); row++ {
		b = appendKeys(b, few.right(draw(random, few.n)), joined.right(draw(random, joined.n)), single.right(shuffled.at(row)))
		b = appendPercent(b, random)
	}
	return b
}

// appendKeys appends the columns id1 to id6.
func appendKeys(b []byte, id1, id2, id3 int64) []byte {
	b = appendInt(b, id1)
	b = appendInt(b, id2)
	b = appendInt(b, id3)
	b = appendName(b, id1)
	b = appendName(b, id2)
	return appendName(b, id3)
}
