//go:build (!amd64 && !arm64) || purego

package hashtable

import "fletch/internal/base/data/batch"

// prefetch does nothing in a build without assembly. The table is only slower.
func prefetch(*batch.Words, int, *byte, uintptr, uint64, uint) {}

func prefetchTexts(*string, int) {}
