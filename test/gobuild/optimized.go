package gobuild

import (
	"runtime/debug"
	"slices"
	"strings"
)

// Optimized reports whether the running test was compiled without the race detector and without -gcflags=-N.
// Both add instructions even to the simplest function.
func Optimized() bool {
	info, ok := debug.ReadBuildInfo()
	return !ok || !slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-race" || s.Key == "-gcflags" && strings.Contains(s.Value, "-N")
	})
}
