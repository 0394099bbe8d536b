package minhash_test

import (
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/minhash"
	"fletch/local"
)

// TestNames expects the report and errors to name the function that the job has called, not its operators.
func TestNames(t *testing.T) {
	texts := engine.FromSlice(engine.NewJob("names"), []string{"a text", "another text"})
	distinct := minhash.Distinct(texts, func(text string) string { return text }, minhash.Config{})
	_, job, err := local.CollectReport(t.Context(), engine.Map(distinct, strings.ToUpper), local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	first, last := job.Stages[0].Name, job.Stages[len(job.Stages)-1].Name
	if first != "FromSlice → minhash.Distinct" || last != "minhash.Distinct → Map → Collect" {
		t.Errorf("the first stage is %s, and the last one is %s", first, last)
	}
	const call = "minhash.Distinct (minhash/names_test.go:"
	if loop := job.Loops[0].Name; !strings.HasPrefix(loop, call) {
		t.Errorf("the loop is %s", loop)
	}

	failing := minhash.Distinct(texts, func(string) string { panic("no text") }, minhash.Config{})
	if _, err := local.Collect(t.Context(), failing); err == nil || !strings.HasPrefix(err.Error(), call) {
		t.Errorf("the error is %v", err)
	}
}
