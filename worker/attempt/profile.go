package attempt

import (
	"bytes"
	"context"
	"fmt"
	"runtime/pprof"
	"strconv"
	"sync/atomic"
)

// profiling is set while a profile is recorded. The runtime records one at a time, of the whole process.
var profiling atomic.Bool

// StartProfile starts a CPU profile of this process. Attempts that start from now on label their samples with their stage and operator. The
// caller must call stop once, which returns the profile in the format of pprof.
func StartProfile() (stop func() []byte, err error) {
	var profile bytes.Buffer // pprof ignores errors of its writer, and this one has none
	if err := pprof.StartCPUProfile(&profile); err != nil {
		return nil, fmt.Errorf("start the CPU profile: %w", err)
	}
	profiling.Store(true)
	return func() []byte {
		profiling.Store(false)
		pprof.StopCPUProfile()
		return profile.Bytes()
	}, nil
}

// labelled returns ctx with the profiler's label for a stage, if a profile is recorded.
func labelled(ctx context.Context, stage int) context.Context {
	if !profiling.Load() {
		return ctx
	}
	return pprof.WithLabels(ctx, pprof.Labels("stage", strconv.Itoa(stage)))
}
