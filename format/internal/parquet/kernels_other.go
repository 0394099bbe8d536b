//go:build !amd64 || purego

package parquet

import "slices"

// This build has no loops in assembly. See kernels_amd64.go.
var vectors = false

func unpackGroups([]uint32, []byte, int) int { return 0 }

func greatest(values []uint32) uint32 { return slices.Max(values) }

func unsnappyShort(_, _ []byte, d, s int, _ bool) (int, int) { return d, s }

func skipToPair([]byte, int, byte, byte) int { return 0 }

// SelectEntries leaves all entries to the caller.
func SelectEntries(_, _ []uint32, _ []uint8) (tested, kept int) { return 0, 0 }
