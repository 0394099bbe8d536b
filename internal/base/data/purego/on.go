//go:build purego

package purego

// Enabled says that each trick must use its fallback.
const Enabled = true
