package parquetio

import (
	"fmt"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// shouted is stored in upper case by sink.Natural, and negated with the other sign.
type (
	shouted string
	negated int64
)

func (s shouted) MarshalText() ([]byte, error) { return []byte(strings.ToUpper(string(s))), nil }

func (s *shouted) UnmarshalText(text []byte) error {
	*s = shouted(strings.ToLower(string(text)))
	return nil
}

func TestConditionsSeeStoredValues(t *testing.T) {
	engine.RegisterCodec(func(n negated) (int64, error) { return -int64(n), nil }, func(n int64) (negated, error) { return negated(-n), nil })
	type invoice struct {
		State shouted
		Due   negated
	}
	job, path := engine.NewJob("write"), t.TempDir()+"/invoices"
	WriteWith(engine.FromSlice(job, []invoice{{"paid", 1}, {"open", -1}}), path, sink.Natural())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		condition Option
		want      string
	}{
		{Where("State", "=", "PAID"), "[{paid 1}]"},
		{Where("State", "=", shouted("PAID")), "[{paid 1}]"},
		{Where("State", "=", shouted("paid")), `is stored as "PAID"`},
		{Where("State", "prefix", shouted("pa")), `is stored as "PA"`},
		{Where("State", "contains", shouted("ai")), `is stored as "AI"`},
		{Where("Due", "=", -1), "[{paid 1}]"},
		{Where("Due", "=", negated(1)), "is stored as -1"},
		{Where("State", "if", func(s string) bool { return s == "PAID" }), "[{paid 1}]"},
		{Where("State", "if", func(s shouted) bool { return s == "paid" }), "is stored as string"},
	} {
		got, err := local.Collect(t.Context(), Read[invoice](engine.NewJob("read"), path, source.Natural(), c.condition))
		if !strings.Contains(fmt.Sprint(got, err), c.want) {
			t.Errorf("condition %d: got %v, error %v, want %s", i, got, err, c.want)
		}
	}
}
