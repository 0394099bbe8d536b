package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/pprof/profile"

	"fletch/client"
)

func TestMergeProfiles(t *testing.T) {
	of := func(samples int64) []byte {
		unit := &profile.ValueType{Type: "samples", Unit: "count"}
		p := &profile.Profile{
			SampleType: []*profile.ValueType{unit}, PeriodType: unit, DurationNanos: samples,
			Sample: []*profile.Sample{{Value: []int64{samples}, Label: map[string][]string{"stage": {"0"}}}},
		}
		var b bytes.Buffer
		if err := p.Write(&b); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	var huge bytes.Buffer
	w, _ := gzip.NewWriterLevel(&huge, gzip.BestSpeed)
	w.Write(make([]byte, maxPlainProfileBytes+1))
	w.Close()
	var warnings []string
	merged := mergeProfiles(map[string]client.Profiles{
		"a": {Executors: 2, Data: slices.Concat(of(1), of(2))},
		"b": {Executors: 2, Data: of(4)},
		"c": {Executors: 2, Data: slices.Concat(of(8), of(100)[:30])},
		"d": {Problem: "it is gone"},
		"e": {Executors: 1, Data: huge.Bytes()},
	}, func(format string, args ...any) { warnings = append(warnings, fmt.Sprintf(format, args...)) })
	if len(merged.Sample) != 1 || merged.Sample[0].Value[0] != 15 || merged.DurationNanos != 8 {
		t.Errorf("the sum is %v", merged)
	}
	want := []string{"b: an executor has crashed", "c: unexpected EOF", "d: it is gone", "e: a profile has more than 64 MiB"}
	if !slices.EqualFunc(warnings, want, strings.Contains) {
		t.Errorf("warnings %q, want %q", warnings, want)
	}
}
