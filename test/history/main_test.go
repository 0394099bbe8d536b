// Package history checks what clients see of a cluster while its masters are killed, paused and restarted. Each history of calls must be
// linearizable: a single master that never fails could have given the same answers. The masters are processes of this test's binary. The
// workers run no code.
//
//	go test ./test/history                                                          # some seconds
//	FLETCH_TEST_SEED=7 go test ./test/history -count=1 -v -timeout=0 -duration=10m  # make soak RUN=history SEED=7
package history

import (
	"flag"
	"os"
	"testing"

	"go.uber.org/goleak"
)

var duration = flag.Duration("duration", 2*round, "how long to inject faults into the masters")

func TestMain(m *testing.M) {
	if config := os.Getenv(masterVariable); config != "" {
		os.Exit(beMaster(config))
	}
	goleak.VerifyTestMain(m)
}
