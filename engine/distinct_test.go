package engine_test

import (
	"reflect"
	"slices"
	"testing"

	"fletch/engine"
)

func TestDistinctKeepsNils(t *testing.T) {
	type inner struct{ Tags []string }
	type record struct {
		ID     int
		Data   []byte
		Labels map[string][]int
		Lists  [][]byte
		Next   *inner
		Maybe  engine.Optional[inner]
		inner
	}
	many := make([][]byte, 20)
	many[3], many[17] = []byte{}, []byte{1}
	want := []record{
		{ID: 0},
		{1, []byte{}, map[string][]int{}, [][]byte{}, &inner{[]string{}}, engine.Some(inner{[]string{}}), inner{[]string{}}},
		{2, nil, map[string][]int{"a": nil, "b": {}, "c": {1}, "d": nil}, many, &inner{}, engine.Some(inner{}), inner{}},
		{ID: 3, Data: []byte{}},
	}
	// The last two records are equal, and the same one is kept in any order.
	records := slices.Concat(want, want, []record{{ID: 3}})
	for range 2 {
		got := collect(t, engine.Distinct(engine.Repartition(engine.FromSlice(engine.NewJob("nils"), records), 3)))
		slices.SortFunc(got, func(a, b record) int { return a.ID - b.ID })
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %#v, want %#v", got, want)
		}
		slices.Reverse(records)
	}
}
