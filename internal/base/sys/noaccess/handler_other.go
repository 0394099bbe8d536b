//go:build (!amd64 && !arm64) || purego

package noaccess

// handlerAddress returns zero, because there is no signal handler for this processor.
func handlerAddress() uintptr { return 0 }
