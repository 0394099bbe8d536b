package source

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"fletch/internal/base/text/terminal"
)

// Package is the package of a job.
type Package struct {
	Name    string   // as the user wrote it
	WorkDir string   // where the go tool runs, so that it uses the package's go.mod; empty for the current directory
	Pattern string   // the package, as an argument of the go tool in WorkDir
	Path    string   // the import path
	Dir     string   // absolute
	Files   []string // the names of the compiled files in Dir
}

// Find finds a package by its directory or import path, and checks that it is a job.
func Find(ctx context.Context, tool *Tool, name string) (*Package, error) {
	p := &Package{Name: name, WorkDir: name, Pattern: "."}
	switch info, err := os.Stat(name); {
	case err == nil && !info.IsDir():
		return nil, terminal.Usagef("%s is a file: name the package's directory, %s", name, here(filepath.Dir(name)))
	case err == nil:
	case strings.HasPrefix(name, ".") || filepath.IsAbs(name):
		return nil, terminal.Usagef("there is no directory %s", name)
	default:
		p.WorkDir, p.Pattern = "", name
	}
	if err := p.list(ctx, tool); err != nil {
		return nil, err
	}
	return p, p.declaresJob()
}

// here returns a directory's name in a form that does not look like an import path.
func here(dir string) string {
	if filepath.IsAbs(dir) || strings.HasPrefix(dir, ".") {
		return dir
	}
	return "./" + dir
}

// list asks the go tool for the package.
func (p *Package) list(ctx context.Context, tool *Tool) error {
	out, err := tool.Run(ctx, p.WorkDir, "list", "-find", "-json=Dir,ImportPath,Name,GoFiles,CgoFiles", "--", p.Pattern)
	switch {
	case err == nil:
	case ctx.Err() != nil:
		return err
	case p.WorkDir == "" && !strings.Contains(p.Name, "/"):
		return terminal.Usagef("there is no directory %s", p.Name)
	case p.WorkDir == "":
		return terminal.Usagef("%s is neither a directory nor a package that can be imported here: %w", p.Name, err)
	default:
		return terminal.Usagef("%s is not a package that can be built: %w", p.Name, err)
	}
	var found struct {
		Dir, ImportPath, Name string
		GoFiles, CgoFiles     []string
	}
	d := json.NewDecoder(bytes.NewReader(out))
	if err := d.Decode(&found); errors.Is(err, io.EOF) {
		return terminal.Usagef("%s matches no package", p.Name)
	} else if err != nil {
		return fmt.Errorf("read the output of go list for %s: %w", p.Name, err)
	}
	if d.More() {
		return terminal.Usagef("%s matches several packages: name one", p.Name)
	}
	if found.Name != "main" {
		return terminal.Usagef("%s is package %s, but a job must be package main", p.Name, found.Name)
	}
	p.Dir, p.Path, p.Files = found.Dir, found.ImportPath, append(found.GoFiles, found.CgoFiles...)
	return nil
}

// declaresJob checks that one of the files has a function Job. A file that can't be parsed passes the check, because
// the compiler gives a better error.
func (p *Package) declaresJob() error {
	for _, name := range p.Files {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if file == nil {
			return err
		}
		if err != nil {
			return nil //nolint:nilerr // the compiler gives a better error
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "Job" {
				return nil
			}
		}
	}
	return terminal.Usagef("%s has no function Job: declare\n\n\tfunc Job(args []string) (*engine.Job, error)\n\n"+
		"and call local.Main(Job) in main", p.Name)
}

var besideGo = regexp.MustCompile(`(?m)^(vet: )?\./`)

// Failed returns the error of a failed build, with the compiler's messages. The compiler names files relative to the
// package. Failed changes these names so that they are relative to the current directory.
func (p *Package) Failed(err error) error {
	messages := err.Error()
	if p.WorkDir != "" {
		messages = besideGo.ReplaceAllString(messages, "${1}"+filepath.Clean(p.Name)+"/")
	}
	if LacksEngine(err) {
		messages += "\n\nUnless an import is misspelt, Fletch's sources are not where the job's go.mod says: " +
			"run fletch vendor in the job's directory"
	}
	return fmt.Errorf("%s can't be built\n\n%s", p.Name, messages)
}

// LacksEngine tells whether an error of the go tool says that a module does not have Fletch's sources: it does not require Fletch, does not
// say where it is, or replaces it by a directory that is missing.
func LacksEngine(err error) bool { return noEngine.MatchString(err.Error()) }

var noEngine = regexp.MustCompile(`fletch@v\S+( .*)?: (replacement directory .* does not exist|.*no such file)|package fletch/\S+ is not in std` +
	`|malformed module path "fletch"|module fletch: not a known dependency`)
