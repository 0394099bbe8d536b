package plugins

import (
	"errors"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"fletch"
)

// Build describes how a program or a plugin was built.
type Build struct {
	Go       string            // the version of Go
	Settings map[string]string // the settings in compared that are set
	Modules  map[string]string // by path: the version and checksum of each linked module, and its replacement
	// Root and ModuleCache are as in Manifest.
	Root, ModuleCache string
}

// compared are the settings that must agree, because they change how the shared packages are compiled. GOAMD64 and the
// flags of the linker and of C may differ.
var compared = []string{
	"-compiler", "-race", "-msan", "-asan", "-cover", "-trimpath", "-tags", "-gcflags", "-asmflags", "-pgo",
	"CGO_ENABLED", "GOOS", "GOARCH", "GOEXPERIMENT", "GOFIPS140",
}

// ThisBuild returns how this program was built.
func ThisBuild() (*Build, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("this fletch does not record how it was built: rebuild it with go build ./cmd/fletch")
	}
	b := buildOf(info)
	if dir, ok := fletch.Dir(); ok {
		b.Root, b.ModuleCache = dir, moduleCache()
	}
	return b, nil
}

func buildOf(info *debug.BuildInfo) *Build {
	b := &Build{Go: info.GoVersion, Settings: map[string]string{}, Modules: map[string]string{}}
	for _, s := range info.Settings {
		if slices.Contains(compared, s.Key) {
			b.Settings[s.Key] = s.Value
		}
	}
	for _, m := range info.Deps {
		if m.Path != module { // the sources of Fletch are compared instead
			b.Modules[m.Path] = versionOf(m)
		}
	}
	return b
}

func versionOf(m *debug.Module) string {
	version := strings.TrimSpace(m.Version + " " + m.Sum)
	if m.Replace != nil {
		version += " => " + m.Replace.Path + " " + versionOf(m.Replace)
	}
	return version
}

// moduleCache returns the directory in which other modules were compiled. It derives the directory from a module that
// is always linked. The result is empty if that directory is not a module cache, as with vendor.
func moduleCache() string {
	f := runtime.FuncForPC(reflect.ValueOf(unix.Flock).Pointer())
	if f == nil {
		return ""
	}
	file, _ := f.FileLine(f.Entry())
	dir, _, ok := strings.Cut(file, "/golang.org/x/sys@")
	if !ok || !filepath.IsAbs(dir) {
		return ""
	}
	return dir
}
