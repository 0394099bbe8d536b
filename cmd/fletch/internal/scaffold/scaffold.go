// Package scaffold creates a new job, and gives modules a copy of Fletch's sources.
//
// [Job] makes a module with a job, its test, sample data and a README. [Vendor] adds a copy to a module, or updates the
// one that it has. The modules of a project, which is a git repository or a Go workspace, share one copy. Their go.mod
// files name it by a relative path, so their text is the same on every machine. This package is not an API.
package scaffold

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"go/format"
	"os"
	"path"
	"path/filepath"
	"strings"
	"text/template"

	"golang.org/x/mod/module"

	"fletch/cmd/fletch/internal/inspect"
	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// files are the files of the module. Those with the suffix .tmpl are templates and lose the suffix. go.mod and go.sum
// are as go mod tidy leaves them; a test compares them. A job for an input takes only these two from the directory job.
//
//go:embed job from
var files embed.FS

// values are the values of the templates.
type values struct {
	Module, Name string // the module's path, and its last element
	Input        *input // nil for the job with sample data

	Version, Replacement string // of Fletch, as go.mod has them
	Copy                 string // the relative path of Fletch's copy; empty if Fletch comes from elsewhere
}

// Created describes a new job.
type Created struct {
	Name  string
	Notes []string // about what it shares with other modules
}

// Job creates the module in a directory, which must be empty or not exist. The module's path is name, or else the
// directory's name. The job reads the input from, or sample data if that is nil. If Job fails, it leaves nothing
// behind.
func Job(ctx context.Context, dir, name string, from *inspect.Input) (*Created, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	name = cmp.Or(name, filepath.Base(abs))
	if err := checkEmpty(dir); err != nil {
		return nil, err
	}
	tool, err := source.FindTool()
	if err != nil {
		return nil, err
	}
	if err := checkName(ctx, tool, name); err != nil {
		return nil, err
	}
	d := &draft{dir: abs, values: values{Module: name, Name: path.Base(name)}}
	if from != nil {
		if d.values.Input, err = newInput(from, abs); err != nil {
			return nil, err
		}
	}
	if err := d.create(ctx, tool); err != nil {
		return nil, fmt.Errorf("make %s: %w", dir, errors.Join(err, d.discard()))
	}
	return &Created{Name: d.values.Name, Notes: d.notes}, nil
}

func checkEmpty(dir string) error {
	entries, err := os.ReadDir(dir)
	if info, statErr := os.Stat(dir); statErr == nil && !info.IsDir() {
		return terminal.Usagef("%s is a file: name a new directory", dir)
	}
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil && len(entries) > 0 {
		err = terminal.Usagef("%s exists and is not empty: name a new directory", dir)
	}
	return err
}

// checkName checks that a module can have the name.
func checkName(ctx context.Context, tool *source.Tool, name string) error {
	const mend = "choose another name with --module, such as example.com/jobs"
	if err := module.CheckImportPath(name); err != nil {
		return terminal.Usagef("%q is not a valid name for a module (%w): %s", name, err, mend)
	}
	if first, _, _ := strings.Cut(name, "/"); first == "fletch" {
		return terminal.Usagef("%q can't be the module's name, because Fletch's own packages begin with it: %s", name, mend)
	}
	_, err := tool.Run(ctx, "/", "list", "-find", "--", name)
	if ctx.Err() != nil {
		return err
	}
	if err == nil {
		return terminal.Usagef("%q can't be the module's name, because Go has a package with that name: %s", name, mend)
	}
	return nil
}

func (v *values) execute(name string, text []byte) ([]byte, error) {
	t, err := template.New(name).Option("missingkey=error").Parse(string(text))
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	if err := t.Execute(&out, v); err != nil || !strings.HasSuffix(name, ".go.tmpl") {
		return out.Bytes(), err
	}
	return format.Source(out.Bytes())
}
