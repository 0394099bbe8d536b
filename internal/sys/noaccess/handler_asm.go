//go:build amd64 || arm64

package noaccess

// handlerAddress returns the address of the signal handler.
func handlerAddress() uintptr
