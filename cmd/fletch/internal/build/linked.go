package build

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"fletch/internal/cluster/plugins"
)

// engineModule is the path of Fletch's module. Other modules may have paths below it, as the benchmarks do.
const engineModule = "fletch"

// linked is what a job links that its plugin shares with the program that opens it.
type linked struct {
	shared  map[string]string // Fletch's packages, with the hashes of their sources
	modules map[string]string // the versions of other modules; empty for one that is replaced
	owners  map[string]string // the modules of their packages
	// unshared says that the job imports a package of Fletch whose sources this program does not carry, and so can't compare with its own.
	unshared bool
}

// findLinked sorts the plugin's packages into Fletch's and those of other modules.
func (b *builder) findLinked(ctx context.Context) (l *linked, err error) {
	l = &linked{modules: map[string]string{}, owners: map[string]string{}}
	shared := map[string]string{}
	var unknown []string // packages of Fletch that this program does not carry; a later version may
	for name, p := range b.packages {
		_, known := plugins.Shared()[name]
		switch {
		case p.Module == nil: // the standard library
		case p.inEngine() && known:
			shared[name] = ""
		case p.inEngine() && !b.work.main: // in Fletch's own module, others are the job's
			unknown = append(unknown, name)
		case p.Module.Replace != nil:
			l.modules[p.Module.Path], l.owners[name] = "", p.Module.Path
		default:
			l.modules[p.Module.Path], l.owners[name] = p.Module.Version, p.Module.Path
		}
	}
	if len(unknown) > 0 {
		carried, err := b.carried(ctx)
		if err != nil {
			return nil, err
		}
		for _, name := range unknown {
			if carried[name] {
				shared[name] = ""
			}
		}
		l.unshared = true
	}
	l.shared, err = hashes(b.work.engine, shared)
	return l, err
}

// carried returns the packages whose sources are embedded in the programs of the job's version of Fletch.
func (b *builder) carried(ctx context.Context) (map[string]bool, error) {
	out, err := b.tool.Run(ctx, b.job.WorkDir, "list", "-f", `{{join .EmbedFiles "\n"}}`, engineModule)
	if err != nil {
		return nil, fmt.Errorf("list the packages of fletch: %w", err)
	}
	packages := map[string]bool{}
	for file := range strings.FieldsSeq(string(out)) {
		packages[path.Join(engineModule, path.Dir(file))] = true
	}
	return packages, nil
}

// failedPackage matches the line with which the go tool introduces a compiler's messages.
var failedPackage = regexp.MustCompile(`(?m)(?:^|: )# (\S+)$`)

// blame adds the modules of the libraries that could not be compiled to the error of a build, and what to do about them.
func (l *linked) blame(err error) error {
	var modules []string
	for _, match := range failedPackage.FindAllStringSubmatch(err.Error(), -1) {
		if module := l.owners[match[1]]; l.modules[module] != "" && !slices.Contains(modules, module) {
			modules = append(modules, module)
		}
	}
	problem := "can't be compiled"
	if strings.Contains(err.Error(), "when dynamic linking") {
		problem = "has assembly code that can't be part of a Go plugin, only of a static program (--static)"
	}
	for _, module := range modules {
		err = fmt.Errorf("%w\n\nThe module %s %s %s. Try another version in the job's directory: go get %[2]s@latest\n"+
			"To see what needs it: go mod why -m %[2]s", err, module, l.modules[module], problem)
	}
	return err
}
