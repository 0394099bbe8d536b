package main

import (
	"errors"
	"fmt"
	"strings"

	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/plan"
	"fletch/master/schedule"
)

// workerKinds is the value of --worker-kinds.
type workerKinds []schedule.Kind

// Set implements config.Value.
func (ks *workerKinds) Set(text string) error {
	*ks = nil
	for word := range strings.FieldsSeq(text) {
		rest, dedicated := strings.CutSuffix(word, ":dedicated")
		names, memory, _ := strings.Cut(rest, ":")
		labels, err := plan.ParseLabels(names)
		k := schedule.Kind{Labels: labels, Dedicated: dedicated}
		if err == nil && memory != "" {
			err = config.Size(&k.MemoryBytes, 1<<20, 1<<50).Set(memory)
		}
		if err == nil && dedicated && len(labels) == 0 {
			err = errors.New("a dedicated worker needs a label")
		}
		if err != nil {
			return fmt.Errorf("%q is not LABELS[:MEMORY][:dedicated], such as a100,gpu:32GiB: %w", word, err)
		}
		*ks = append(*ks, k)
	}
	return nil
}
