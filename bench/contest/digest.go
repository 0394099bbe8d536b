package contest

import (
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
)

// digest represents the rows of a table in any order. Rows are distributed to buckets by their exact fields. A bucket
// holds the multiset of the exact fields. For each column of floats it also holds a weighted sum, in which the weight
// of a row depends on its exact fields. So a digest detects a value that was moved to another row, but ignores
// differences in the last digits.
type digest struct {
	exact  [buckets]multiset
	floats [][buckets]weighted // by column
}

// With this number of buckets, each holds only a few hundred rows of the largest tables. In a smaller bucket, a small
// change of one row is easier to detect.
const buckets = 1 << 16

// weighted is a sum of weighted values, and the sum of their magnitudes.
type weighted struct{ sum, magnitude float64 }

// tolerance is the largest accepted difference between two sums, relative to their magnitude. Sums of a hundred
// thousand values that were added in different orders have differed by 1e-13.
const tolerance = 1e-10

// leastMagnitude is what a smaller value counts as. A correlation near zero is a difference of large sums, so it has few correct digits.
const leastMagnitude = 1e-6

func newDigest(floats int) *digest { return &digest{floats: make([][buckets]weighted, floats)} }

func (d *digest) add(exact []byte, floats []float64) {
	hashes := new(multiset).add(exact)
	bucket := bucketOf(hashes)
	d.exact[bucket].size++
	for i, h := range hashes {
		d.exact[bucket].hashes[i] += h
	}
	weight := 1 + float64(hashes[1])/(1<<64)
	for i, v := range floats {
		if !isFinite(v) {
			continue
		}
		w := &d.floats[i][bucket]
		w.sum += weight * v
		w.magnitude += weight * max(math.Abs(v), leastMagnitude)
	}
}

func bucketOf(hashes [2]uint64) int { return int(hashes[0] % buckets) }

// differing returns the buckets in which two digests differ.
func (d *digest) differing(other *digest) (differing []int) {
	for b := range buckets {
		same := d.exact[b] == other.exact[b]
		for i := range d.floats {
			same = same && d.floats[i][b].isNear(other.floats[i][b])
		}
		if !same {
			differing = append(differing, b)
		}
	}
	return differing
}

func (w weighted) isNear(other weighted) bool {
	return math.Abs(w.sum-other.sum) <= tolerance*w.magnitude
}

// splitter splits the fields of a row into exact ones and floats.
type splitter struct {
	isFloat []bool // by column
	exact   []byte
	floats  []float64
}

// split returns the exact fields, encoded so that equal bytes mean equal fields, and the floats. Both are valid until
// the following call. A float that is null, NaN or infinite also counts as an exact field.
func (s *splitter) split(row []string) (exact []byte, floats []float64, err error) {
	s.exact, s.floats = s.exact[:0], s.floats[:0]
	for i, field := range row {
		if s.isFloat[i] && field == "" {
			s.floats = append(s.floats, math.NaN())
		} else if s.isFloat[i] {
			v, err := strconv.ParseFloat(field, 64)
			if err != nil {
				return nil, nil, fmt.Errorf("read a float: %w", err)
			}
			s.floats = append(s.floats, v)
			if isFinite(v) {
				continue
			}
			field = strconv.FormatFloat(v, 'g', -1, 64)
		}
		s.exact = binary.AppendUvarint(s.exact, uint64(i))
		s.exact = binary.AppendUvarint(s.exact, uint64(len(field)))
		s.exact = append(s.exact, field...)
	}
	return s.exact, s.floats, nil
}

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }
