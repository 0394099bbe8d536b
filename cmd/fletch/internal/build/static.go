package build

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch"
	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
)

const (
	staticPackage = "fletch/worker/executor/static" // makes a job's program an executor
	localPackage  = "fletch/local"                  // runs the job without a cluster
)

// noStaticError says that a job can't be a static program, although it may be a plugin.
type noStaticError struct{ why string }

func (e *noStaticError) Error() string { return "a static program can't be built: " + e.why }

// buildStatic builds a program that contains the job, with an ordinary go build.
func (b *builder) buildStatic(ctx context.Context, target string) (*Job, error) {
	program := filepath.Join(b.config.Dir, "static")
	b.tool.Env = b.user.staticEnv(target)
	packages, err := b.compileStatic(ctx, program)
	if err != nil {
		return nil, err
	}
	if target != plugins.ThisPlatform {
		b.warnWithoutCgo(ctx, packages)
	}
	job := &Job{Plugin: filepath.Join(b.config.Dir, "plugin.so"), Program: program, Final: true, Static: true}
	if b.config.Purpose == ForCluster && target != plugins.ThisPlatform {
		job.Describer = filepath.Join(b.config.Dir, "describer")
		b.tool.Env = append(b.user.staticEnv(plugins.ThisPlatform), "CC=", "CXX=", "CGO_ENABLED=") // these are for the target
		if _, err := b.compileStatic(ctx, job.Describer); err != nil {
			return nil, err
		}
	}
	m := &plugins.Manifest{Fletch: fletch.Version, Package: b.job.Path, Static: target}
	if m.SHA256, m.Size, err = plugins.Sum(program); err != nil {
		return nil, err
	}
	job.ProgramSum = m.SHA256
	return job, writeManifest(job.Plugin, m)
}

// compileStatic builds the program for the platform of the tool's environment, and returns its packages.
func (b *builder) compileStatic(ctx context.Context, out string) (listing, error) {
	packages, err := b.listStatic(ctx)
	if err != nil {
		return nil, err
	}
	overlayFile, err := b.writeStaticOverlay(packages)
	if err != nil {
		return nil, err
	}
	userFlags, err := b.userLinkerFlags(ctx)
	if err != nil {
		return nil, err
	}
	// A job may have its own copy of a protobuf file of the executor, which is no conflict in the ordinary build.
	const ldflags = "-s -w -X=google.golang.org/protobuf/reflect/protoregistry.conflictPolicy=warn "
	args := []string{"build", "-o", out, "-overlay=" + overlayFile, "-ldflags=" + ldflags + userFlags, "--", b.job.Pattern}
	if _, err := b.tool.Run(ctx, b.job.WorkDir, args...); err != nil {
		return nil, b.job.Failed(withOriginalNames(err))
	}
	return packages, nil
}

// warnWithoutCgo names the packages that have lost their C code, because the go tool turns cgo off when it cross-compiles.
func (b *builder) warnWithoutCgo(ctx context.Context, built listing) {
	tool := &source.Tool{Path: b.tool.Path, Env: slices.Concat(b.tool.Env, []string{"CGO_ENABLED=1"})}
	withCgo, _ := listPackages(ctx, tool, b.job.WorkDir, []string{b.job.Pattern}, "-e") //nolint:errcheck // the job was built
	var lost []string
	for name, p := range withCgo {
		if p.Module != nil && len(p.CgoFiles) > 0 && built[name] != nil && len(built[name].CgoFiles) == 0 {
			lost = append(lost, name)
		}
	}
	b.warnAbout(lost, "these packages are built without their C code; to keep it, set CGO_ENABLED=1 and CC to a cross-compiler")
}

// listStatic finds the job, and lists what its static program is compiled from.
func (b *builder) listStatic(ctx context.Context) (packages listing, err error) {
	b.job, err = source.Find(ctx, b.tool, b.config.Package)
	if err == nil {
		patterns := []string{b.job.Pattern, staticPackage, localPackage}
		if packages, err = listPackages(ctx, b.tool, b.job.WorkDir, patterns); err != nil {
			err = b.job.Failed(err)
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, b.blameStatic(ctx, err)
	case os.Getenv(RootEnv) != "" && !packages[staticPackage].Module.Main:
		return nil, unavailable("%s applies only to plugins: unset it, and name the directory in go.mod", RootEnv)
	}
	return packages, nil
}

// blameStatic returns a noStaticError if the job's module lacks staticPackage, and otherwise the job's own error.
func (b *builder) blameStatic(ctx context.Context, jobErr error) error {
	dir, _ := b.location()
	_, err := listPackages(ctx, b.tool, dir, []string{staticPackage, localPackage})
	if err == nil || !b.user.inModule() || ctx.Err() != nil {
		return jobErr
	}
	return unavailable("go build can't load %s, which needs a current copy of Fletch (fletch vendor) and its modules "+
		"(go mod tidy, with a network; then go mod vendor if the module is vendored)\n\n%v", staticPackage, err)
}

func unavailable(format string, args ...any) error {
	return terminal.Usagef("%w", &noStaticError{fmt.Sprintf(format, args...)})
}

// staticEnv returns the environment of an ordinary build for a platform, with defaults that make it reproducible.
func (s *settings) staticEnv(platform string) []string {
	defaults := []string{"-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false"}
	goos, goarch, _ := strings.Cut(platform, "/")
	// With these tags the standard library does not use the C library, so only C code in the job's packages can. Instrumented
	// programs need it too, and more memory than a worker allows.
	tags := append(s.tags(), "osusergo")
	if goos == "linux" { // on macOS, only the system's resolver knows the names of a VPN
		tags = append(tags, "netgo")
	}
	overrides := []string{"-tags=" + strings.Join(tags, ","), "-race=false", "-msan=false", "-asan=false", "-cover=false"}
	return []string{
		"GOFLAGS=" + joinQuoted(slices.Concat(defaults, s.ordinaryFlags(), overrides)),
		"GO111MODULE=on", "GOOS=" + goos, "GOARCH=" + goarch, source.FewerCollections,
	}
}

// writeManifest writes the manifest that stands in for a plugin. It never writes to an existing file, which a master may
// have linked.
func writeManifest(path string, m *plugins.Manifest) error {
	text, err := m.Append(nil)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
