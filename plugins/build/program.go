package build

import (
	"maps"
	"path/filepath"
	"runtime"
	"strings"

	"fletch/plugins"
	"fletch/plugins/source"
)

// commonEnv makes the go tool build a plugin whatever the user's settings are. It replaces the user's GOFLAGS, which may contain
// other flags. Without version stamps, the same source gives the same bytes.
var commonEnv = []string{
	"GO111MODULE=on", "GOFLAGS=-mod=readonly -buildvcs=false", "CGO_ENABLED=1", "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH,
	source.FewerCollections,
}

// fits tells whether a program with these sources of Fletch, which is built as this is, can open the job's plugin. It can if both are built
// from the same sources, by the same Go, with the same versions of other modules.
func (b *builder) fits(this *plugins.Build) bool {
	if this.Settings["CGO_ENABLED"] != "1" || b.linked.unshared {
		return false
	}
	for path, hash := range b.linked.shared {
		if plugins.Shared()[path] != hash { // also if this program does not have the package
			return false
		}
	}
	for path, version := range b.linked.modules {
		if ours, ok := this.Modules[path]; ok && !strings.HasPrefix(ours, version+" ") {
			return false
		}
	}
	release, _, _ := strings.Cut(this.Go, " ") // the rest lists experiments
	if b.work.goVersion != this.Go && b.work.goVersion != release {
		return false
	}
	if this.Root == "" { // built with -trimpath
		return true
	}
	// The compiler has recorded the directories, so the plugin must be built from the same ones.
	there, err := hashes(this.Root, b.linked.shared)
	return err == nil && maps.Equal(there, b.linked.shared) && filepath.Clean(b.work.moduleCache) == this.ModuleCache && (!b.work.main || b.work.engine == this.Root)
}

// environment returns the variables with which the go tool compiles as this program was compiled.
func environment(this *plugins.Build) []string {
	env := commonEnv
	for _, key := range []string{"GOEXPERIMENT", "GOFIPS140"} {
		env = append(env[:len(env):len(env)], key+"="+this.Settings[key])
	}
	return env
}

// flags returns the flags of go build that determine how a package is compiled.
func flags(this *plugins.Build) []string {
	var flags []string
	for _, key := range []string{"-race", "-msan", "-asan", "-trimpath", "-tags", "-gcflags", "-asmflags", "-pgo"} {
		if value := this.Settings[key]; value != "" {
			flags = append(flags, key+"="+value)
		}
	}
	return flags
}
