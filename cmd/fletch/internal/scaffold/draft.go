package scaffold

import (
	"bytes"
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
)

// draft is a new module while it is being made.
type draft struct {
	dir    string
	values values
	notes  []string

	made     []string // files and directories, in the order of their creation
	madeCopy string   // the copy of Fletch, if the draft has created it
}

func (d *draft) create(ctx context.Context, tool *source.Tool) error {
	if err := d.mkdirAll(d.dir); err != nil {
		return err
	}
	p, err := findProject(ctx, tool, d.dir)
	if err != nil {
		return err
	}
	if p.work != nil {
		if err := p.work.checkName(d.values.Module); err != nil {
			return err
		}
	}
	from, err := d.provideFletch(p)
	if err != nil {
		return err
	}
	d.describe(from)
	if p.work != nil {
		d.values.Version = p.work.requirement(from)
	}
	if err := d.writeFiles(); err != nil {
		return err
	}
	if !hasTheseRequirements(from) {
		if err := tidy(ctx, tool, d.dir, d.values.Version); err != nil {
			d.notef("go mod tidy failed, so run it in %s before you build the job: %v", shown(d.dir), err)
		}
	}
	if ctx.Err() != nil || p.work == nil {
		return context.Cause(ctx)
	}
	note, err := p.work.add(ctx, tool, d.dir)
	d.notes = append(d.notes, note)
	return err
}

// provideFletch returns the origin of Fletch for the module. It creates a copy if there is none, but never changes one,
// because other jobs are built with it.
func (d *draft) provideFletch(p *project) (origin, error) {
	from := d.neighboursOrigin(p)
	if from.path != "" || from.dir != "" && hasFletch(from.dir) {
		return from, nil
	}
	if !p.owns(from) {
		from = origin{dir: copyIn(p.root)}
	}
	if hasFletch(from.dir) {
		return from, nil
	}
	users := p.usersOf(from.dir) // a fresh clone has some, if git ignores the copy
	if err := checkSameVersion(from.dir, users); err != nil {
		return from, err
	}
	err := d.createCopy(from.dir)
	if errors.Is(err, fs.ErrPermission) && p.work == nil { // the repository is somebody else's
		from = origin{dir: copyIn(d.dir)}
		err = d.createCopy(from.dir)
	}
	return from, err
}

// neighboursOrigin returns the origin of Fletch in the workspace, or else in the module around the new one.
func (d *draft) neighboursOrigin(p *project) origin {
	if p.work != nil {
		if from := p.work.origin(d.dir); from != (origin{}) {
			return from
		}
	}
	dir, ok := findAbove(d.dir, "go.mod")
	if !ok || p.root != d.dir && !contains(p.root, dir) {
		return origin{}
	}
	outer, err := readModule(dir)
	if err != nil {
		return origin{} // the job does not depend on that module
	}
	return outer.origin()
}

// createCopy writes this program's sources to a directory, unless another process is faster.
func (d *draft) createCopy(dir string) error {
	if err := d.mkdirAll(filepath.Dir(dir)); err != nil {
		return err
	}
	err := stageCopy(dir, func(staged string) error { return os.Rename(staged, dir) })
	if err == nil {
		d.madeCopy = dir
	} else if hasFletch(dir) {
		return nil
	}
	return err
}

// describe tells the templates and the user where Fletch comes from.
func (d *draft) describe(from origin) {
	v := &d.values
	v.Replacement, v.Version = from.in(d.dir), from.requirement()
	_, isCopy := holderOf(from.dir)
	if isCopy {
		v.Copy = filepath.Clean(relative(d.dir, from.dir))
	}
	switch {
	case contains(d.dir, from.dir):
	case from.dir == "":
		d.notef("the job takes Fletch from %s, like the modules around it", v.Replacement)
	case d.madeCopy != "":
		d.notef("Fletch's sources are now in %s, which further jobs will share: commit them too", shown(from.dir))
	case v.Version != thisVersion && isCopy:
		d.notef("this fletch is %s, but the job shares Fletch %s in %s with others: %s",
			thisVersion, v.Version, shown(from.dir), changeAll)
	default:
		d.notef("the job shares Fletch %s in %s", v.Version, shown(from.dir))
	}
}

func (d *draft) notef(format string, args ...any) {
	d.notes = append(d.notes, fmt.Sprintf(format, args...))
}

// hasTheseRequirements reports whether the templates of go.mod and go.sum are right for an origin.
func hasTheseRequirements(from origin) bool {
	if from.dir == "" {
		return false
	}
	these, err := fletch.Sources.ReadFile("go.mod")
	those, otherErr := os.ReadFile(filepath.Join(from.dir, "go.mod"))
	return err == nil && otherErr == nil && bytes.Equal(these, those)
}

func (d *draft) writeFiles() error {
	roots := []string{"job"}
	if d.values.Input != nil {
		roots = []string{"from", "job/go.mod.tmpl", "job/go.sum"}
	}
	for _, root := range roots {
		if err := fs.WalkDir(files, root, d.writeFile); err != nil {
			return err
		}
	}
	return nil
}

func (d *draft) writeFile(name string, entry fs.DirEntry, err error) error {
	if err != nil {
		return err
	}
	_, below, _ := strings.Cut(name, "/")
	target := filepath.Join(d.dir, below)
	if entry.IsDir() {
		return d.mkdirAll(target)
	}
	text, err := files.ReadFile(name)
	if err != nil {
		return err
	}
	target, isTemplate := strings.CutSuffix(target, ".tmpl")
	if isTemplate {
		if text, err = d.values.execute(name, text); err != nil {
			return err
		}
	}
	d.made = append(d.made, target)
	return os.WriteFile(target, text, 0o666)
}

func (d *draft) mkdirAll(dir string) error {
	if exists(dir) {
		return nil
	}
	if err := d.mkdirAll(filepath.Dir(dir)); err != nil {
		return err
	}
	err := os.Mkdir(dir, 0o777)
	if err == nil {
		d.made = append(d.made, dir)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// discard removes what the draft has made. A directory stays if another job has been made in it meanwhile.
func (d *draft) discard() error {
	err := os.RemoveAll(d.madeCopy)
	for _, path := range slices.Backward(d.made) {
		if failed := os.Remove(path); exists(path) && !errors.Is(failed, fs.ErrExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}
