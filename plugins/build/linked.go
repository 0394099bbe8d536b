package build

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"fletch/plugins"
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

// list asks the go tool what the job links.
func (b *builder) list(ctx context.Context) (*linked, error) {
	const format = "{{.ImportPath}} {{with .Module}}{{.Path}} {{if not .Replace}}{{.Version}}{{end}}{{end}}"
	out, err := b.tool.Run(ctx, b.job.WorkDir, "list", "-deps", "-f", format, "--", b.job.Pattern)
	if err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return nil, b.work.vendored(b.job.Failed(err))
	}
	l := &linked{modules: map[string]string{}, owners: map[string]string{}}
	shared := map[string]string{}
	var unknown []string // packages of Fletch that this program does not carry; a later version may
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		_, known := plugins.Shared()[fields[0]]
		switch {
		case len(fields) == 1: // the standard library
		case fields[1] == engineModule && known:
			shared[fields[0]] = ""
		case fields[1] == engineModule && !b.work.main: // in Fletch's own module, others are the job's
			unknown = append(unknown, fields[0])
		default:
			l.modules[fields[1]], l.owners[fields[0]] = strings.Join(fields[2:], ""), fields[1]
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
		problem = "has assembly code that can't be part of a Go plugin"
	}
	for _, module := range modules {
		err = fmt.Errorf("%w\n\nThe module %s %s %s. Try another version in the job's directory: go get %[2]s@latest\n"+
			"To see what needs it: go mod why -m %[2]s", err, module, l.modules[module], problem)
	}
	return err
}
