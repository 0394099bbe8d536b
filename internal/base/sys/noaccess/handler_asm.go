//go:build (amd64 || arm64) && !purego

package noaccess

// handlerAddress returns the address of the signal handler.
func handlerAddress() uintptr
