package build

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/mod/module"

	"fletch"
	"fletch/cmd/fletch/internal/source"
	"fletch/internal/cluster/plugins"
)

// buildPlugin builds the job as a plugin, and finds or builds the program that opens it.
func (b *builder) buildPlugin(ctx context.Context) (*Job, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	engine := b.work.engine
	if this, err := plugins.ThisBuild(); err == nil && b.fits(this) && b.sameSettings(ctx, this) {
		job, err := b.forThisProgram(ctx, this)
		if _, mismatch := errors.AsType[*plugins.Mismatch](err); !mismatch {
			return job, err
		}
	}
	return b.withItsProgram(ctx, engine)
}

// prepare finds the job and what it links, and checks that go build would compile the same.
func (b *builder) prepare(ctx context.Context) (err error) {
	dir, pattern := b.location()
	var ordinary listing
	var unlisted error
	var listed sync.WaitGroup // each call of the go tool loads all modules again, so they run side by side
	listed.Go(func() { ordinary = listOrdinary(ctx, b.tool.Path, b.user, dir, pattern) })
	defer listed.Wait()
	if err := b.findWorkspace(ctx, dir); err != nil {
		return err
	}
	list := func() { b.packages, unlisted = listPackages(ctx, b.tool, dir, []string{pattern}) }
	listed.Go(list)
	if err := b.findJob(ctx); err != nil {
		return err
	}
	listed.Wait()
	if b.pinVersions(ordinary) {
		if err := b.enter(b.work.engine); err != nil {
			return err
		}
		list()
	}
	if unlisted != nil {
		return cmp.Or(context.Cause(ctx), b.user.explainVendor(b.job.Failed(unlisted)))
	}
	b.godebug = cmp.Or(ordinary[b.job.Path], b.packages[b.job.Path]).DefaultGODEBUG
	if err := b.compare(ordinary); err != nil {
		return err
	}
	b.linked, err = b.findLinked(ctx)
	return err
}

// findWorkspace finds the job's modules and Fletch's sources. The go tool runs in dir.
func (b *builder) findWorkspace(ctx context.Context, dir string) error {
	b.tool.Env = b.user.pluginEnv()
	b.work = &workspace{user: b.user, pinned: map[string]module.Version{}}
	if err := b.work.findEngine(ctx, b.tool, dir); err != nil {
		return err
	}
	named := b.work.engine
	if err := b.findSources(); err != nil {
		return err
	}
	b.work.otherEngine = b.work.engine != named
	return b.enter(b.work.engine)
}

// findJob finds the job's package, and the user's flags for linking it.
func (b *builder) findJob(ctx context.Context) (err error) {
	if b.job, err = source.Find(ctx, b.tool, b.config.Package); err != nil {
		return err
	}
	list, err := b.userLinkerFlags(ctx)
	b.linker = parseLinkerFlags(list, b.job.Path)
	return err
}

// enter makes the go tool take Fletch from a directory.
func (b *builder) enter(engine string) error {
	b.work.engine, b.tool.Env = engine, b.user.pluginEnv()
	path, err := b.work.write(b.config.Dir)
	if err == nil && path != "" {
		b.tool.Env = append(b.tool.Env, "GOWORK="+path)
	}
	return err
}

// forThisProgram builds a plugin that this program opens.
func (b *builder) forThisProgram(ctx context.Context, this *plugins.Build) (*Job, error) {
	if err := b.enter(cmp.Or(this.Root, b.work.engine)); err != nil {
		return nil, err
	}
	path, err := b.plugin(ctx, flags(this), &plugins.Manifest{Root: this.Root, ModuleCache: this.ModuleCache})
	if err != nil {
		return nil, err
	}
	if err := plugins.Fits(path); err != nil {
		return nil, err
	}
	return &Job{Plugin: path, Program: plugins.ThisFile, Final: true, Fits: true}, nil
}

// withItsProgram builds a plugin and the program that opens it, with the sources in a directory. Both are the same wherever they are
// built.
func (b *builder) withItsProgram(ctx context.Context, engine string) (*Job, error) {
	if err := b.enter(engine); err != nil {
		return nil, err
	}
	flags := []string{"-trimpath", "-gcflags=all=-dwarf=false"} // as the Makefile compiles fletch, so that the build cache serves both
	flags = append(flags, "-tags="+strings.Join(append(b.user.tags(), ownProgramTag), ","))
	flags = append(flags, b.user.compilerFlags()...)
	program := filepath.Join(b.config.Dir, "program")
	if err := b.compile(ctx, flags, program, programPackage); err != nil {
		return nil, b.linked.blame(fmt.Errorf("build the program that runs the job: %w", err))
	}
	path, err := b.plugin(ctx, flags, &plugins.Manifest{})
	return &Job{Plugin: path, Program: program, Final: true}, err
}

// ownProgramTag selects no files. It keeps a plugin from fitting any fletch, which would open the plugin without the
// settings that only its own program has.
const ownProgramTag = "fletch_own_program"

// programPackage is the package of the program that opens a plugin.
const programPackage = "fletch/cmd/executor"

// plugin compiles the job and adds the manifest. The sources of Fletch may not change meanwhile.
func (b *builder) plugin(ctx context.Context, flags []string, m *plugins.Manifest) (path string, err error) {
	shared := filepath.Join(b.config.Dir, "shared.so")
	if err := b.compile(ctx, append([]string{"-buildmode=plugin"}, flags...), shared, b.job.Pattern); err != nil {
		return "", b.user.explainVendor(b.linked.blame(b.job.Failed(err)))
	}
	now, err := hashes(b.work.engine, b.linked.shared)
	if err != nil {
		return "", err
	}
	if !maps.Equal(now, b.linked.shared) {
		return "", fmt.Errorf("the sources in %s changed during the build: try again", b.work.engine)
	}
	m.Fletch, m.Package, m.Sources = fletch.Version, b.job.Path, b.linked.shared
	path = filepath.Join(b.config.Dir, "plugin.so")
	if err := finish(shared, path, m); err != nil {
		return "", fmt.Errorf("finish the plugin: %w", err)
	}
	return path, nil
}

// compile runs go build. It leaves out debugging information, which makes the file a third smaller. Stack traces do not need it. The
// go tool links nothing if the file is up to date.
func (b *builder) compile(ctx context.Context, flags []string, out, pkg string) error {
	ldflags := append([]string{"-s", "-w"}, b.linker...)
	if pkg == programPackage {
		// A plugin uses the program's runtime. This is how the go tool passes the defaults of a main package to it.
		ldflags = append(ldflags, "-X=runtime.godebugDefault="+b.godebug)
	}
	args := append([]string{"build", "-ldflags=" + joinQuoted(ldflags), "-o", out}, flags...)
	_, err := b.tool.Run(ctx, b.job.WorkDir, append(args, "--", pkg)...)
	return err
}

// finish copies a shared object, and appends the manifest. It never writes to an existing file, which a master may have linked.
func finish(shared, path string, m *plugins.Manifest) error {
	in, err := os.Open(shared)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return plugins.Create(path, 0o644, func(out *os.File) (err error) {
		h := sha256.New()
		if m.Size, err = io.Copy(io.MultiWriter(out, h), in); err != nil {
			return err
		}
		m.SHA256 = hex.EncodeToString(h.Sum(nil))
		text, err := m.Append(nil)
		if err == nil {
			_, err = out.Write(text)
		}
		return err
	})
}
