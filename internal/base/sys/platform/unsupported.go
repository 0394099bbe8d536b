//go:build !linux && !darwin

package platform

// The compiler prints this undefined name, which is the only way to give advice at build time.
var _ = Fletch_needs_Linux_or_macOS__on_Windows_use_WSL
