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
	"fletch/internal/text/terminal"
	"fletch/plugins"
	"fletch/plugins/source"
)

// staticPackage makes a job's program an executor.
const staticPackage = "fletch/plugins/static"

// noStaticError says that the ordinary build does not have staticPackage.
type noStaticError struct{ why string }

func (e *noStaticError) Error() string { return "a static program can't be built: " + e.why }

// buildStatic builds a program that contains the job, with an ordinary go build.
func (b *builder) buildStatic(ctx context.Context, target string) (*Job, error) {
	program := filepath.Join(b.config.Dir, "static")
	if err := b.compileStatic(ctx, target, program); err != nil {
		return nil, err
	}
	job := &Job{Plugin: filepath.Join(b.config.Dir, "plugin.so"), Program: program, Final: true, Static: true}
	if b.config.Purpose == ForCluster && target != plugins.ThisPlatform {
		job.Describer = filepath.Join(b.config.Dir, "describer")
		if err := b.compileStatic(ctx, plugins.ThisPlatform, job.Describer); err != nil {
			return nil, err
		}
	}
	m := &plugins.Manifest{Fletch: fletch.Version, Package: b.job.Path, Static: target}
	var err error
	if m.SHA256, m.Size, err = plugins.Sum(program); err != nil {
		return nil, err
	}
	job.ProgramSum = m.SHA256
	return job, writeManifest(job.Plugin, m)
}

// compileStatic builds the program for one platform. The platform may select other files of the job.
func (b *builder) compileStatic(ctx context.Context, platform, out string) (err error) {
	b.tool.Env = b.user.staticEnv(platform)
	packages, err := b.listStatic(ctx)
	if err != nil {
		return err
	}
	overlayFile, err := b.writeStaticOverlay(packages)
	if err != nil {
		return fmt.Errorf("add the executor to the job: %w", err)
	}
	userFlags, err := b.userLinkerFlags(ctx)
	if err != nil {
		return err
	}
	// A job may have its own copy of a protobuf file of the executor, which is no conflict in the ordinary build.
	const ldflags = "-s -w -X=google.golang.org/protobuf/reflect/protoregistry.conflictPolicy=warn "
	args := []string{"build", "-o", out, "-overlay=" + overlayFile, "-ldflags=" + ldflags + userFlags, "--", b.job.Pattern}
	if _, err := b.tool.Run(ctx, b.job.WorkDir, args...); err != nil {
		return b.job.Failed(withOriginalNames(err))
	}
	return nil
}

// listStatic finds the job, and lists what its static program is compiled from.
func (b *builder) listStatic(ctx context.Context) (packages listing, err error) {
	b.job, err = source.Find(ctx, b.tool, b.config.Package)
	if err == nil {
		if packages, err = listPackages(ctx, b.tool, b.job.WorkDir, []string{b.job.Pattern, staticPackage}); err != nil {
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
	inModule := file(b.user.env["GOMOD"]) != "" || file(b.user.env["GOWORK"]) != ""
	_, err := listPackages(ctx, b.tool, dir, []string{staticPackage})
	if err == nil || !inModule || ctx.Err() != nil {
		return jobErr
	}
	advice := "go mod tidy"
	if b.user.vendorDir() != "" {
		advice += " and go mod vendor"
	}
	return unavailable("the job's module needs Fletch 1.10 or later (fletch vendor copies it), and then %s\n\n%v", advice, err)
}

func unavailable(format string, args ...any) error {
	return terminal.Usagef("%w", &noStaticError{fmt.Sprintf(format, args...)})
}

// staticEnv returns the environment of an ordinary build for a platform, with defaults that make it reproducible.
func (s *settings) staticEnv(platform string) []string {
	defaults := []string{"-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false"}
	// With these tags the standard library does not use the C library, so only C code in the job's packages can. Instrumented
	// programs need it too, and more memory than a worker allows.
	tags := "-tags=" + strings.Join(append(s.tags(), "netgo", "osusergo"), ",")
	overrides := []string{tags, "-race=false", "-msan=false", "-asan=false", "-cover=false"}
	goos, goarch, _ := strings.Cut(platform, "/")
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
