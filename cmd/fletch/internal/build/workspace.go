package build

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// workspace is the set of modules that a job is built in: those that the go tool uses in the job's directory, and Fletch's. The
// job's files are not changed. In a workspace the compiler names Fletch's packages as it does in the program fletch, wherever the
// job's go.mod takes them from.
type workspace struct {
	user        *settings
	engine      string // the directory of Fletch's module
	main        bool   // Fletch's module is one of the job's own: no other workspace is needed
	otherEngine bool   // engine is not the directory that the job's go.mod names

	pinned map[string]module.Version // replacements, by module path
}

var release = regexp.MustCompile(`^go(1\.\d+(\.\d+|rc\d+|beta\d+)?)`)

// findEngine finds the directory of Fletch's module, as the go tool sees it in dir. There is none if no module requires Fletch, or if the
// directory that replaces it is missing. A module that is hosted somewhere is downloaded if necessary.
func (w *workspace) findEngine(ctx context.Context, tool *source.Tool, dir string) error {
	if !w.user.inModule() {
		return nil
	}
	var found struct {
		Dir     string
		Main    bool
		Replace *struct{ Version string }
	}
	out, err := tool.Run(ctx, dir, "list", "-m", "-json=Dir,Main,Replace", "fletch")
	if err == nil {
		err = json.Unmarshal(out, &found)
	}
	if err == nil && found.Dir == "" && found.Replace != nil && found.Replace.Version != "" {
		if out, err = tool.Run(ctx, dir, "mod", "download", "-json", "fletch"); err == nil {
			err = json.Unmarshal(out, &found)
		}
	}
	w.engine, w.main = found.Dir, found.Main
	if err == nil || source.LacksEngine(err) {
		return nil
	}
	if ctx.Err() != nil {
		return err
	}
	return terminal.Usagef("find the sources of Fletch that %s names: %w", cmp.Or(w.user.goMod, w.user.goWork), err)
}

// write writes the workspace to a directory and returns the path of its go.work. It returns an empty text if the job's own files
// will do.
func (w *workspace) write(dir string) (path string, err error) {
	if w.main || !w.user.inModule() {
		return "", nil
	}
	work := &modfile.WorkFile{Syntax: &modfile.FileSyntax{}}
	modules := []string{filepath.Dir(w.user.goMod)}
	if w.user.goWork != "" {
		if work, modules, err = w.own(dir); err != nil {
			return "", err
		}
	}
	for _, dir := range modules {
		required, err := w.requirements(dir)
		if err != nil {
			return "", err
		}
		if version := required[engineModule]; version != "" {
			// The directory that the job's go.mod names may be missing.
			if err := work.AddReplace("fletch", version, w.engine, ""); err != nil {
				return "", err
			}
		}
	}
	// The workspace may not be older than its modules.
	language := "1.27"
	if m := release.FindStringSubmatch(w.user.env["GOVERSION"]); m != nil {
		language = m[1]
	}
	err = work.AddGoStmt(language)
	for path, origin := range w.pinned {
		err = errors.Join(err, work.AddReplace(path, "", origin.Path, origin.Version))
	}
	for _, dir := range append(modules, w.engine) {
		err = errors.Join(err, work.AddUse(dir, ""))
	}
	if err != nil {
		return "", fmt.Errorf("make a workspace: %w", err)
	}
	work.Cleanup()
	path = filepath.Join(dir, "go.work")
	if err := os.WriteFile(path, modfile.Format(work.Syntax), 0o644); err != nil {
		return "", fmt.Errorf("make a workspace: %w", err)
	}
	return path, nil
}

// own reads the job's own workspace, without its modules, whose directories it returns. It copies the checksums to dir.
func (w *workspace) own(dir string) (work *modfile.WorkFile, modules []string, err error) {
	text, err := os.ReadFile(w.user.goWork)
	if err != nil {
		return nil, nil, err
	}
	if work, err = modfile.ParseWork(w.user.goWork, text, nil); err != nil {
		return nil, nil, err
	}
	absolute := func(path string) string {
		if filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(filepath.Dir(w.user.goWork), path)
	}
	for _, use := range work.Use {
		modules = append(modules, absolute(use.Path))
	}
	for _, use := range slices.Clone(work.Use) {
		err = errors.Join(err, work.DropUse(use.Path))
	}
	for _, r := range slices.Clone(work.Replace) {
		switch {
		case r.Old.Path == "fletch":
			err = errors.Join(err, work.DropReplace(r.Old.Path, r.Old.Version))
		case r.New.Version == "":
			err = errors.Join(err, work.AddReplace(r.Old.Path, r.Old.Version, absolute(r.New.Path), ""))
		}
	}
	work.Cleanup()
	if err != nil {
		return nil, nil, err
	}
	sums, err := os.ReadFile(w.user.goWork + ".sum")
	if errors.Is(err, os.ErrNotExist) {
		return work, modules, nil
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "go.work.sum"), sums, 0o644)
	}
	return work, modules, err
}

// requirements returns the versions that the module in a directory requires, by module path.
func (w *workspace) requirements(dir string) (map[string]string, error) {
	path := w.user.overlay.actual(filepath.Join(dir, "go.mod"))
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	mod, err := modfile.ParseLax(path, text, nil)
	if err != nil {
		return nil, terminal.Usagef("%w", err)
	}
	versions := map[string]string{}
	for _, r := range mod.Require {
		versions[r.Mod.Path] = r.Mod.Version
	}
	return versions, nil
}
