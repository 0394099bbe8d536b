// Package scaffold creates a new job: a module with a job, its test, sample data and a README. The module carries Fletch's sources, as
// fletch vendor copies them, so its text is the same on every machine. This package is not an API.
package scaffold

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"go/format"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"text/template"

	"golang.org/x/mod/module"

	"fletch/cmd/fletch/internal/inspect"
	"fletch/internal/text/terminal"
	"fletch/plugins/source"
)

// files are the files of the module. Those with the suffix .tmpl are templates and lose the suffix. go.mod and go.sum are as go mod
// tidy leaves them; a test compares them. A job for an input takes only these two from the directory job.
//
//go:embed job from
var files embed.FS

// values are the values of the templates.
type values struct {
	Module, Name string // the module's path, and its last element
	Input        *input // nil for the job with sample data
}

// Job creates the module in a directory, which must be empty or not exist. The module's path is name, or else the
// directory's name. The job reads the input from, or sample data if that is nil. Job returns the name of the job.
func Job(ctx context.Context, dir, name string, from *inspect.Input) (job string, err error) {
	if name == "" {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return "", err
		}
		name = filepath.Base(abs)
	}
	if err := checkEmpty(dir); err != nil {
		return "", err
	}
	tool, err := source.FindTool()
	if err != nil {
		return "", err
	}
	if err := checkName(ctx, tool, name); err != nil {
		return "", err
	}
	v := values{Module: name, Name: path.Base(name)}
	if from != nil {
		if v.Input, err = newInput(from); err != nil {
			return "", err
		}
	}
	return v.Name, v.write(dir)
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

// write creates the files. If it fails, it removes those it has created.
func (v *values) write(dir string) (err error) {
	var made []string
	defer func() {
		if err != nil {
			for _, path := range slices.Backward(made) {
				err = errors.Join(err, os.RemoveAll(path))
			}
		}
	}()
	mkdir := func(path string) error {
		err := os.Mkdir(path, 0o777)
		if err == nil {
			made = append(made, path)
		}
		if errors.Is(err, os.ErrExist) {
			return nil
		}
		return err
	}
	create := func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		_, below, _ := strings.Cut(name, "/")
		target := filepath.Join(dir, below)
		if d.IsDir() {
			return mkdir(target)
		}
		text, err := files.ReadFile(name)
		if err != nil {
			return err
		}
		target, isTemplate := strings.CutSuffix(target, ".tmpl")
		if isTemplate {
			if text, err = v.execute(name, text); err != nil {
				return err
			}
		}
		made = append(made, target)
		return os.WriteFile(target, text, 0o666)
	}
	roots := []string{"job"}
	if v.Input != nil {
		roots = []string{"from", "job/go.mod.tmpl", "job/go.sum"}
	}
	for _, root := range roots {
		if err == nil {
			err = fs.WalkDir(files, root, create)
		}
	}
	if err == nil {
		made = append(made, filepath.Join(dir, filepath.Dir(sourcesDir)))
		err = copySources(dir)
	}
	if err != nil {
		return fmt.Errorf("make %s: %w", dir, err)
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
