// Package dbbench has the largest join of db-benchmark, which H2O.ai began and DuckDB Labs continues, and makes its
// tables. Shapes and distributions are those of join-datagen.R, without missing values. The random numbers differ.
package dbbench

import (
	"math/bits"
	"math/rand/v2"
	"strconv"
)

// chunkRows is the number of rows that share a random number generator.
const chunkRows = 10_000

// draw returns a number from 0 to n-1. Its bias, n in 2^64, is negligible.
func draw(random *rand.PCG, n int64) int64 {
	high, _ := bits.Mul64(random.Uint64(), uint64(n))
	return int64(high)
}

// appendInt appends a number and a comma.
func appendInt(row []byte, n int64) []byte {
	return append(strconv.AppendInt(row, n, 10), ',')
}

// appendName appends a number as a name, such as id42, and a comma.
func appendName(row []byte, n int64) []byte { return appendInt(append(row, "id"...), n) }

// appendPercent appends a number from 0 to 100, and ends the row. The number is uniform in steps of a millionth and has
// no trailing zeros.
func appendPercent(row []byte, random *rand.PCG) []byte {
	millionths := draw(random, 100_000_000+1)
	row = strconv.AppendInt(row, millionths/1_000_000, 10)
	if fraction := millionths % 1_000_000; fraction > 0 {
		row = append(row, '.')
		for unit := int64(100_000); fraction > 0; unit /= 10 {
			row = append(row, '0'+byte(fraction/unit))
			fraction %= unit
		}
	}
	return append(row, '\n')
}
