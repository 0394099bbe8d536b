//go:build !purego

// Package purego tells whether the program was built with the tag purego. Such a build uses neither Fletch's assembly
// nor its tricks for speed, and writes the same bytes. See docs/internals/tricks.md.
package purego

// Enabled says that each trick must use its fallback.
const Enabled = false
