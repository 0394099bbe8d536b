package journal

import (
	"encoding/json"
	"reflect"
	"testing"
)

// FuzzParsePlain compares the fast path with encoding/json.
func FuzzParsePlain(f *testing.F) {
	const values = `1,2,"0.1.0","w1",924,3352,"ok",181,681,3,285,406,20723,1047,18896,18897,4,9526576`
	if !new(Attempt).parsePlain([]byte("[" + values + "]")) {
		f.Fatal("an ordinary line takes the slow path")
	}
	for _, end := range []string{`]`, `,"a, b"]`, `,"a\nb"]`, `,"",{"done":1}]`, `,"",null,5,{"1":2,"3":4}]`, `.5]`, ``} {
		f.Add(values + end)
	}
	f.Fuzz(func(t *testing.T, rest string) {
		var fast, slow Attempt
		if line := []byte("[" + rest); fast.parsePlain(line) && json.Valid(line) {
			if err := slow.parse(line); err != nil || !reflect.DeepEqual(fast, slow) {
				t.Errorf("got %+v, want %+v, %v", fast, slow, err)
			}
		}
	})
}
