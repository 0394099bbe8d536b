package sorting

import (
	"reflect"
	"testing"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// TestSharedCutoff has tasks that reach three records only together. A second attempt adds none.
func TestSharedCutoff(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	order, shared := topOf(3, wordOrder), new(exec.State)
	order.Fields = []exec.OrderField{{Type: reflect.TypeFor[string]()}}
	for i, attempt := range []struct {
		split         int
		letters, want string
	}{{0, "ab", ""}, {0, "ab", ""}, {1, "yx", "x"}, {0, "ab", "x"}, {2, "zc", "c"}} {
		got := ""
		err := optest.RunOnCoroutine(t, &exec.Task{Shared: shared, Ordinal: attempt.split}, 1<<30, func(task *exec.Task) error {
			p := newTop(task, 0, optest.TypeOf(codec), order)
			cutoff := p.wants()[0].Cutoff
			for _, letter := range attempt.letters {
				p.add(unsafe.Pointer(&word{Text: string(letter)}))
			}
			if v := cutoff(); v != nil {
				got = string(v.Text)
			}
			return p.feed(func(unsafe.Pointer) bool { return true })
		})
		if err != nil || got != attempt.want {
			t.Errorf("after attempt %d the cutoff is %q, want %q: %v", i, got, attempt.want, err)
		}
	}
}
