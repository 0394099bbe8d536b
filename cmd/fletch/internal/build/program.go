package build

import (
	"context"
	"maps"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"fletch/internal/cluster/plugins"
)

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
	if version := b.user.env["GOVERSION"]; version != this.Go && version != release {
		return false
	}
	if this.Root == "" { // built with -trimpath
		return true
	}
	// The compiler has recorded the directories, so the plugin must be built from the same ones.
	there, err := hashes(this.Root, b.linked.shared)
	sameCache := filepath.Clean(b.user.env["GOMODCACHE"]) == this.ModuleCache
	return err == nil && maps.Equal(there, b.linked.shared) && sameCache && (!b.work.main || b.work.engine == this.Root)
}

// sameSettings tells whether this program would run the job as the user's settings say. A plugin uses the program's
// runtime, and its copy of each package that both have.
func (b *builder) sameSettings(ctx context.Context, this *plugins.Build) bool {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return false
	}
	ours := map[string]string{"GOFIPS140": "off"}
	for _, s := range info.Settings {
		ours[s.Key] = s.Value
	}
	for _, name := range compilerVariables {
		if b.user.env[name] != ours[name] {
			return false
		}
	}
	if b.godebug != ours["DefaultGODEBUG"] || len(b.user.compilerFlags()) > 0 {
		return false
	}
	for _, p := range b.packages {
		if b.isShared(p, this) && (b.linker.setsVariableOf(p.ImportPath) || b.user.overlay.changes(p.Dir)) {
			return false
		}
	}
	return b.selectsSameFiles(ctx, this.Settings["-tags"])
}

// isShared tells whether a program may have its own copy of one of the plugin's packages.
func (b *builder) isShared(p *listedPackage, program *plugins.Build) bool {
	return p.Module == nil || program.Modules[p.Module.Path] != "" || b.linked.shared[p.ImportPath] != ""
}

// selectsSameFiles tells whether a list of tags is as good for this job as the user's.
func (b *builder) selectsSameFiles(ctx context.Context, tags string) bool {
	if tags == strings.Join(b.user.tags(), ",") {
		return true
	}
	other, err := listPackages(ctx, b.tool, b.job.WorkDir, []string{b.job.Pattern}, "-tags="+tags)
	sameFiles := func(p, q *listedPackage) bool { return slices.Equal(p.files(), q.files()) }
	return err == nil && maps.EqualFunc(b.packages, other, sameFiles)
}

// flags returns the flags of go build that determine how a package is compiled.
func flags(this *plugins.Build) []string {
	var flags []string
	for _, key := range []string{"-race", "-msan", "-asan", "-trimpath", "-tags", "-gcflags", "-asmflags", "-pgo"} {
		if value := this.Settings[key]; value != "" || key == "-tags" { // an empty list overrides the user's
			flags = append(flags, key+"="+value)
		}
	}
	return flags
}
