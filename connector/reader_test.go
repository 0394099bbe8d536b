package connector_test

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"fletch/connector"
	"fletch/engine"
	"fletch/local"
)

// TestLargeRecordsDoNotWait emits large records after small ones, which say nothing of their size.
func TestLargeRecordsDoNotWait(t *testing.T) {
	const large = 20
	var emitted []weak.Pointer[byte]
	in := connector.Read(engine.NewJob("test"), connector.Source[string, int]{
		Name: "growing",
		Plan: func(context.Context) ([]connector.Split[int], error) { return make([]connector.Split[int], 1), nil },
		Read: func(_ context.Context, _ int, emit func(string) error) error {
			for i := range 10 + large {
				text := "small"
				if i >= 10 {
					text = strings.Repeat("x", 100<<10)
					emitted = append(emitted, weak.Make(unsafe.StringData(text)))
				}
				if err := emit(text); err != nil {
					return err
				}
			}
			runtime.GC()
			emitted = slices.DeleteFunc(emitted, func(p weak.Pointer[byte]) bool { return p.Value() == nil })
			return nil
		},
	})
	if got, err := local.Collect(t.Context(), in); err != nil || len(got) != 10+large || len(emitted) > 1 {
		t.Errorf("%d records, of which %d were in memory; %v", len(got), len(emitted), err)
	}
}
