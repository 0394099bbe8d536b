//go:build (amd64 || arm64) && !purego

package hashtable

import "fletch/internal/base/data/batch"

// prefetch asks the processor to load the slots where the searches for n words begin. The first slot is at slots, and each other
// one size bytes after the one before. Factor and shift are those of the table. It asks for the cache lines of a slot's first byte
// and of its last one.
//
// It is written in assembly, as Go has no way to ask for this. Ordinary loads overlap less, because the processor can't finish
// any instruction that follows a load until the load is done.
//
//go:noescape
func prefetch(words *batch.Words, n int, slots *byte, size uintptr, factor uint64, shift uint)

// prefetchTexts asks the processor to load the first 64 bytes of n strings, also if they are shorter.
//
//go:noescape
func prefetchTexts(texts *string, n int)
