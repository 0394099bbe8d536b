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
	"time"

	"fletch"
	"fletch/plugins"
	"fletch/plugins/source"
)

// Config says what to build.
type Config struct {
	// Package is the job's package: a directory or an import path.
	Package string
	// Dir keeps what was built, so that an unchanged job is not linked again. Only one Build may use it at a time.
	Dir string
	// Log receives two kinds of messages: that the first build takes long because it compiles everything, and warnings about calls
	// that may return another value on each worker.
	Log io.Writer
	// Quiet leaves only the warnings.
	Quiet bool
	// Variables are the names of the variables and secrets that the job will have on each worker, and HasFiles says that it ships files.
	// Reading these causes no warning.
	Variables []string
	HasFiles  bool
}

// Job is a built job.
type Job struct {
	Plugin  string // the plugin's file
	Program string // the program that opens it
	// ProgramSum is the SHA-256 of the program if that was just checked, and otherwise empty.
	ProgramSum string
	// Final says that nothing will change the bytes of the plugin's file, though its name may be removed.
	Final bool
}

// Build builds a job. The same source gives the same bytes. The error is a *source.Mistake if the package is not that of a job, or
// can't be built as a plugin.
func Build(ctx context.Context, config Config) (job *Job, err error) {
	tool, err := source.FindTool()
	if err != nil {
		return nil, err
	}
	slow := announceIfSlow(config)
	defer slow.Stop()
	b := &builder{config: config, tool: tool}
	if job, err = b.build(ctx); err != nil {
		return nil, err
	}
	slow.Stop()
	warnNondeterminism(b.job, config)
	return job, nil
}

// announceIfSlow tells the user that a build is running, unless the timer is stopped soon.
func announceIfSlow(config Config) *time.Timer {
	return time.AfterFunc(2*time.Second, func() {
		if !config.Quiet {
			fmt.Fprintf(config.Log, "building %s (the first time takes about a minute) ...\n", config.Package)
		}
	})
}

// builder builds one job.
type builder struct {
	config Config
	tool   *source.Tool
	work   *workspace
	job    *source.Package
	linked *linked // what the job links
}

func (b *builder) build(ctx context.Context) (*Job, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	engine := b.work.engine
	if this, err := plugins.ThisBuild(); err == nil && b.fits(this) {
		job, err := b.forThisProgram(ctx, this)
		if _, mismatch := errors.AsType[*plugins.Mismatch](err); !mismatch {
			return job, err
		}
	}
	return b.withItsProgram(ctx, engine)
}

// prepare finds the job and what it links.
func (b *builder) prepare(ctx context.Context) (err error) {
	b.tool.Env = commonEnv
	if b.work, err = findWorkspace(ctx, b.tool, b.config.Package); err != nil {
		return err
	}
	if err := b.findSources(); err != nil {
		return err
	}
	if err := b.enter(b.work.engine, commonEnv); err != nil {
		return err
	}
	if b.job, err = source.Find(ctx, b.tool, b.config.Package); err != nil {
		return err
	}
	b.linked, err = b.list(ctx)
	return err
}

// enter makes the go tool take Fletch from a directory, in an environment.
func (b *builder) enter(engine string, env []string) error {
	b.work.engine, b.tool.Env = engine, env
	path, err := b.work.write(b.config.Dir)
	if err == nil && path != "" {
		b.tool.Env = append(env[:len(env):len(env)], "GOWORK="+path)
	}
	return err
}

// forThisProgram builds a plugin that this program opens.
func (b *builder) forThisProgram(ctx context.Context, this *plugins.Build) (*Job, error) {
	if err := b.enter(cmp.Or(this.Root, b.work.engine), environment(this)); err != nil {
		return nil, err
	}
	path, err := b.plugin(ctx, flags(this), &plugins.Manifest{Root: this.Root, ModuleCache: this.ModuleCache})
	if err != nil {
		return nil, err
	}
	if err := plugins.Fits(path); err != nil {
		return nil, err
	}
	return &Job{Plugin: path, Program: plugins.ThisFile, Final: true}, nil
}

// withItsProgram builds a plugin and the program that opens it, with the sources in a directory. Both are the same wherever they are
// built.
func (b *builder) withItsProgram(ctx context.Context, engine string) (*Job, error) {
	if err := b.enter(engine, commonEnv); err != nil {
		return nil, err
	}
	flags := []string{"-trimpath", "-gcflags=all=-dwarf=false"} // as the Makefile compiles fletch, so that the build cache serves both
	program := filepath.Join(b.config.Dir, "program")
	if err := b.compile(ctx, flags, program, programPackage); err != nil {
		return nil, b.linked.blame(fmt.Errorf("build the program that runs the job: %w", err))
	}
	path, err := b.plugin(ctx, flags, &plugins.Manifest{})
	return &Job{Plugin: path, Program: program, Final: true}, err
}

// programPackage is the package of the program that opens a plugin.
const programPackage = "fletch/cmd/executor"

// plugin compiles the job and adds the manifest. The sources of Fletch may not change meanwhile.
func (b *builder) plugin(ctx context.Context, flags []string, m *plugins.Manifest) (path string, err error) {
	shared := filepath.Join(b.config.Dir, "shared.so")
	if err := b.compile(ctx, append([]string{"-buildmode=plugin"}, flags...), shared, b.job.Pattern); err != nil {
		return "", b.work.vendored(b.linked.blame(b.job.Failed(err)))
	}
	now, err := hashes(b.work.engine, b.linked.shared)
	if err != nil {
		return "", err
	}
	if !maps.Equal(now, b.linked.shared) {
		return "", fmt.Errorf("the sources in %s changed during the build: try again", b.work.engine)
	}
	m.Fletch, m.Package, m.Sources = fletch.Version, b.job.Path, b.linked.shared
	path = filepath.Join(b.config.Dir, "plugin.so") // version 1.1 overwrites a job.so in the same directory, which a master may have linked
	return path, finish(shared, path, m)
}

// compile runs go build. It leaves out debugging information, which makes the file a third smaller. Stack traces do not need it. The
// go tool links nothing if the file is up to date.
func (b *builder) compile(ctx context.Context, flags []string, out, pkg string) error {
	args := append([]string{"build", "-ldflags=-s -w", "-o", out}, flags...)
	_, err := b.tool.Run(ctx, b.job.WorkDir, append(args, "--", pkg)...)
	return err
}

// finish copies a shared object, and appends the manifest. It never writes to an existing file, which a master may have linked.
func finish(shared, path string, m *plugins.Manifest) (err error) {
	in, err := os.Open(shared)
	if err != nil {
		return fmt.Errorf("finish the plugin: %w", err)
	}
	defer in.Close()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("finish the plugin: %w", err)
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return fmt.Errorf("finish the plugin: %w", err)
	}
	h := sha256.New()
	if m.Size, err = io.Copy(io.MultiWriter(out, h), in); err == nil {
		m.SHA256 = hex.EncodeToString(h.Sum(nil))
		var text []byte
		if text, err = m.Append(nil); err == nil {
			_, err = out.Write(text)
		}
	}
	plugins.StartWriting(out)
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("finish the plugin: %w", err)
	}
	return nil
}
