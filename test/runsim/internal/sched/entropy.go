package sched

import (
	"io"
	"math/rand/v2"
	"sync"
)

// entropy stands in for the source of crypto/rand. Each step of each process gets its own stream, so the names that a
// process makes do not depend on how many bytes were drawn before.
type entropy struct {
	mu     sync.Mutex
	steps  uint64
	stream rand.PCG
}

// next begins the stream of a process's next step.
func (e *entropy) next(process uint64) io.Reader {
	e.steps++
	e.stream.Seed(process, e.steps)
	return e
}

func (e *entropy) Read(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range b {
		b[i] = byte(e.stream.Uint64() >> 32)
	}
	return len(b), nil
}
