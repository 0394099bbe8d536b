package local_test

import (
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"fletch/engine"
)

// groupShapes has a shape of records for each way in which operators hold them and pass them on.
var groupShapes = []func(t *testing.T, r *rand.Rand, large bool){
	groupShape[float64, int32]{signedKey, func(id int) int32 { return int32(id) }, samePayload[int32], 200_000}.run,
	groupShape[string, widePayload]{prefixKey, newWidePayload, samePayload[widePayload], 60_000}.run,
	groupShape[int, hugePayload]{spacedKey, newHugePayload, samePayload[hugePayload], 25_000}.run,
	groupShape[float64, listPayload]{signedKey, newListPayload, listPayload.equal, 40_000}.run,
	groupShape[string, mapPayload]{prefixKey, newMapPayload, maps.Equal[mapPayload, mapPayload], 60_000}.run,
}

func spacedKey(n int) int { return (n - 2) << 12 }

// signedKey returns -0, 0, -1, 1 and so on.
func signedKey(n int) float64 { return math.Copysign(float64(n/2), float64(n%2)-0.5) }

// prefixKey returns short and long keys, some of which begin with others.
func prefixKey(n int) string {
	return strconv.Itoa(n/3) + []string{"", "\x00", " and a much longer end"}[n%3]
}

func samePayload[P comparable](a, b P) bool { return a == b }

// widePayload has more than 256 bytes.
type widePayload struct {
	Numbers [36]int
	Note    engine.Optional[string]
}

func newWidePayload(id int) widePayload {
	p := widePayload{Numbers: [36]int{0: id, 35: -id}}
	if id%3 > 0 {
		p.Note = engine.Some(strconv.Itoa(id))
	}
	return p
}

// hugePayload has more than 1 KiB, so it is decoded late.
type hugePayload [140]int

func newHugePayload(id int) hugePayload { return hugePayload{0: id, 139: -id} }

// listPayload has more than 1 KiB in some batches, and less in others.
type listPayload struct {
	Words []string
	Bytes []byte
	Note  *string
}

func newListPayload(id int) listPayload {
	text := strconv.Itoa(id)
	p := listPayload{Words: strings.Split(text, "1"), Bytes: []byte(strings.Repeat(text, 1+id/1500%2*300))}
	if id%3 > 0 {
		p.Note = &text
	}
	return p
}

func (p listPayload) equal(other listPayload) bool { return reflect.DeepEqual(p, other) }

// mapPayload is always decoded late.
type mapPayload map[string]int

func newMapPayload(id int) mapPayload { return mapPayload{strings.Repeat("k", id%800): id} }
