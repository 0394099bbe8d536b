package plan

import (
	"reflect"
	"testing"
)

// TestMetrics adds and takes away every field, of which none may be forgotten. A peak is the greatest one, and stays.
func TestMetrics(t *testing.T) {
	numbers := func(m *Metrics) map[string]reflect.Value {
		all := map[string]reflect.Value{}
		for _, part := range []reflect.Value{reflect.ValueOf(m).Elem(), reflect.ValueOf(&m.Calls).Elem()} {
			for field, value := range part.Fields() {
				if value.CanInt() {
					all[field.Name] = value
				}
			}
		}
		return all
	}
	var one Metrics
	next := int64(0)
	for _, value := range numbers(&one) {
		next++
		value.SetInt(next)
	}
	sum, two := one, one
	sum.Add(two)
	for name, have := range numbers(&sum) {
		want := numbers(&one)[name].Int()
		if name != "PeakBytes" {
			want *= 2
		}
		if have.Int() != want {
			t.Errorf("the sum of %s is %d, want %d", name, have.Int(), want)
		}
	}
	sum.Sub(two)
	if sum != one {
		t.Errorf("what is left is %+v, want %+v", sum, one)
	}
}
