package build

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
)

// Form is how a job's code reaches its executors.
type Form int

// The forms.
const (
	// PreferPlugin is Plugin, or Static if a plugin can't be built or would differ from the ordinary build.
	PreferPlugin Form = iota
	Plugin
	Static
)

// Purpose says where a built job goes, and so which platform it is built for.
type Purpose int

// The purposes.
const (
	// ForFile builds for Linux on the architecture of GOARCH.
	ForFile Purpose = iota
	// ForCluster builds for Config.Workers. The job can also describe itself on this machine.
	ForCluster
	// ForThisMachine ignores GOOS and GOARCH.
	ForThisMachine
)

// workerPlatforms are the platforms that a worker can have.
var workerPlatforms = []string{"linux/amd64", "linux/arm64"}

// build builds the job in the form that the configuration and the circumstances call for.
func (b *builder) build(ctx context.Context) (*Job, error) {
	if err := b.readSettings(ctx); err != nil {
		return nil, err
	}
	target, err := b.target()
	if err != nil {
		return nil, err
	}
	obstacle := b.pluginObstacle(target)
	switch form := b.config.Form; {
	case form == Static:
		return b.buildStatic(ctx, target)
	case form == Plugin && obstacle != "":
		return nil, terminal.Usagef("%s: leave out --static=false to build a static program", obstacle)
	case obstacle != "":
		return b.insteadOfPlugin(ctx, target, obstacle)
	case form == Plugin || b.user.vendorDir() == "":
		return b.buildPlugin(ctx)
	}
	job, err := b.insteadOfPlugin(ctx, target, "a plugin would ignore the vendor directory")
	if _, unavailable := errors.AsType[*noStaticError](err); unavailable {
		b.warnings = append(b.warnings, "the job's modules come from the module cache instead of the vendor directory: "+
			"--static says why")
		return b.buildPlugin(ctx) // it fails if the vendored code is known to differ
	}
	return job, err
}

// insteadOfPlugin builds a static program, and tells the user why.
func (b *builder) insteadOfPlugin(ctx context.Context, target, why string) (*Job, error) {
	job, err := b.buildStatic(ctx, target)
	if _, unavailable := errors.AsType[*noStaticError](err); unavailable {
		return nil, terminal.Usagef("%s, and %w", why, err)
	}
	if err == nil && b.config.Purpose != ForThisMachine {
		b.note = "built a static program, because " + why
		if b.config.Purpose == ForCluster && len(b.config.Workers) == 0 {
			b.note += "; the workers' architecture is unknown, so it is for GOARCH=" + b.user.env["GOARCH"]
		}
	}
	return job, err
}

// target returns the platform that is to run the job.
func (b *builder) target() (string, error) {
	goos, asked := b.user.env["GOOS"], "linux/"+b.user.env["GOARCH"]
	workers := b.config.Workers
	switch purpose := b.config.Purpose; {
	case purpose == ForThisMachine:
		return plugins.ThisPlatform, nil
	case purpose == ForFile && goos != "linux" && goos != runtime.GOOS:
		return "", terminal.Usagef("GOOS asks for %s, but workers run on Linux: unset it", goos)
	case purpose == ForFile || slices.Contains(workers, asked):
		return checkPlatform(asked)
	case slices.Contains(workers, plugins.ThisPlatform):
		return plugins.ThisPlatform, nil
	case len(workers) > 0:
		return checkPlatform(workers[0])
	case b.config.Form == Static || b.pluginObstacle(plugins.ThisPlatform) != "":
		return checkPlatform(asked)
	}
	// Nothing is known about the workers, and the variable may be meant for another program.
	if asked != plugins.ThisPlatform {
		b.warnings = append(b.warnings, fmt.Sprintf(
			"GOARCH asks for %s, but the job is built for this machine: add --static if the workers are %[1]s", asked))
	}
	return plugins.ThisPlatform, nil
}

func checkPlatform(target string) (string, error) {
	if !slices.Contains(workerPlatforms, target) {
		return "", terminal.Usagef("a job can't be built for %q: workers run on %s, so set GOARCH to one of these",
			target, strings.Join(workerPlatforms, " and "))
	}
	return target, nil
}

// pluginObstacle returns why this machine can't build a plugin for a platform, or an empty text.
func (b *builder) pluginObstacle(target string) string {
	if !platform.Linux {
		return "a plugin can be built only on Linux"
	}
	if target != plugins.ThisPlatform {
		return fmt.Sprintf("a plugin for %s can't be built on %s", target, plugins.ThisPlatform)
	}
	if compiler := splitQuoted(b.user.env["CC"]); len(compiler) > 0 {
		if _, err := exec.LookPath(compiler[0]); err != nil {
			return fmt.Sprintf("a plugin needs a C compiler (%s was not found)", compiler[0])
		}
	}
	return ""
}
