package build

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/module"

	"fletch/cmd/fletch/internal/source"
)

// listing has the packages of a build, by import path.
type listing map[string]*listedPackage

// listedPackage has the listedFields of go list.
type listedPackage struct {
	ImportPath, Name, Dir, DefaultGODEBUG string
	Module                                *listedModule // nil in the standard library
	Imports                               []string

	GoFiles, CgoFiles, CFiles, CXXFiles, FFiles, HFiles, SFiles, SysoFiles, EmbedFiles []string
}

const listedFields = "ImportPath,Name,Dir,DefaultGODEBUG,Module,Imports," +
	"GoFiles,CgoFiles,CFiles,CXXFiles,FFiles,HFiles,SFiles,SysoFiles,EmbedFiles"

type listedModule struct {
	Path, Version, Dir string
	Main               bool
	Replace            *listedModule
}

// listPackages lists packages and all that they import.
func listPackages(ctx context.Context, tool *source.Tool, dir string, patterns []string, flags ...string) (listing, error) {
	args := append([]string{"list", "-deps", "-json=" + listedFields}, flags...)
	out, err := tool.Run(ctx, dir, slices.Concat(args, []string{"--"}, patterns)...)
	if err != nil {
		return nil, err
	}
	l := listing{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		l[p.ImportPath] = &p
	}
	return l, nil
}

// listOrdinary lists an ordinary build without the standard library. It leaves out what that build can't find, which
// may be everything: a job that lacks Fletch's sources can be built only as a plugin.
func listOrdinary(ctx context.Context, goTool string, user *settings, dir, pattern string) listing {
	tool := &source.Tool{Path: goTool, Env: environment(user.ordinaryFlags())}
	l, err := listPackages(ctx, tool, dir, []string{pattern}, "-e")
	if err != nil {
		return nil
	}
	maps.DeleteFunc(l, func(_ string, p *listedPackage) bool { return p.Module == nil || p.Dir == "" })
	return l
}

// withoutEngine returns a package and all that it imports, except through Fletch.
func (l listing) withoutEngine(root string) listing {
	return l.reachable(root, func(p *listedPackage) bool { return !p.inEngine() })
}

// reachable returns a package and all that it imports, but follows only the packages that pass a test.
func (l listing) reachable(root string, follow func(*listedPackage) bool) listing {
	found := listing{}
	for queue := []string{root}; len(queue) > 0; queue = queue[1:] {
		if p := l[queue[0]]; p != nil && follow(p) && found[p.ImportPath] == nil {
			found[p.ImportPath] = p
			queue = append(queue, p.Imports...)
		}
	}
	return found
}

func (p *listedPackage) inEngine() bool { return p.Module != nil && p.Module.Path == engineModule }

// files returns the names of all files that go into the package.
func (p *listedPackage) files() []string {
	return slices.Concat(
		p.GoFiles, p.CgoFiles, p.CFiles, p.CXXFiles, p.FFiles, p.HFiles, p.SFiles, p.SysoFiles, p.EmbedFiles)
}

// origin returns where a module comes from: a version of a module, or a directory.
func (m *listedModule) origin() module.Version {
	switch {
	case m.Replace != nil:
		return m.Replace.origin()
	case m.Version == "":
		return module.Version{Path: m.Dir}
	}
	return module.Version{Path: m.Path, Version: m.Version}
}
