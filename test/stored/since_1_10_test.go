package stored

import (
	"fmt"
	"testing"

	"fletch/format/sink"
	"fletch/local"
)

func init() {
	outputs["manifest"] = fileOutput(workDir+"shared", fileContent("shared/_SUCCESS"), sink.CommitByManifest())
}

// TestOldNamesAfter110 repeats a run whose name only its entry still has.
func TestOldNamesAfter110(t *testing.T) {
	const keptNames = 1000
	p := objectsTo("store")
	write := func(t *testing.T) {
		p.deliver(t, 1)
		p.run(t, "day-1")
		for night := range keptNames {
			job, err := jobs["daily"](p.command("").args)
			must(t, err)
			_, err = local.Run(t.Context(), job, local.Config{RunID: fmt.Sprint(night)})
			must(t, err)
		}
		p.deliver(t, 2)
		p.run(t, "day-2")
	}
	p.by110("many-runs", write).Test(t, func(t *testing.T) {
		p.deliver(t, 3)
		p.wantNoCommit(t, func() { p.run(t, "day-1") })
		p.continueAfter(t, 2)
	})
}
