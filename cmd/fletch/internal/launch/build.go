package launch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fletch/cmd/fletch/internal/build"
	"fletch/cmd/fletch/internal/source"
	"fletch/cmd/fletch/internal/userdir"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/xdg"
	"fletch/internal/cluster/plugins"
	"fletch/local"
)

// program is what the child process runs. For a package, it is the built program. Its directory is locked from before
// the build until the program has started, so that the program that starts is the one that was built. Later builds
// replace the file and do not affect a running program. For a plugin, the program is the one that opens it.
type program struct {
	path   string
	name   string       // for people
	args   []string     // precede the job's arguments
	unlock func() error // releases its files; nil if it has none
}

// noDebugInformation makes a job compile a fifth faster. Stack traces and profiles do without it. The user's own flags follow these, so
// they count.
const noDebugInformation = "-gcflags=-dwarf=false -ldflags=-w"

// compile builds the package. The program's directory is locked until release, which must also be called after an error.
func compile(ctx context.Context, name string) (p program, err error) {
	tool, err := source.FindTool()
	if err != nil {
		return p, err
	}
	s, err := source.Find(ctx, tool, name)
	if err != nil {
		return p, err
	}
	dir, err := userdir.LockBuild(ctx, "jobs", s.Dir, "")
	if err != nil {
		return p, err
	}
	p.unlock = dir.Unlock
	if machine.NoExec(dir.Dir) {
		return p, fmt.Errorf("a job can't run from %s, which is mounted noexec: choose another directory with XDG_CACHE_HOME", dir.Dir)
	}
	p.name = filepath.Base(s.Dir)
	p.path = filepath.Join(dir.Dir, p.name)
	if p.name == userdir.LockName {
		p.path += "-job"
	}
	own, err := tool.Run(ctx, s.WorkDir, "env", "GOFLAGS")
	if err != nil {
		return p, err
	}
	tool.Env = append(tool.Env, source.FewerCollections, strings.TrimSpace("GOFLAGS="+noDebugInformation+" "+string(own)))
	if _, err := tool.Run(ctx, s.WorkDir, "build", "-o", p.path, s.Pattern); err != nil {
		return p, s.Failed(err)
	}
	return p, nil
}

// open returns the program that opens a plugin, with the arguments that run the job.
func open(file string) (p program, err error) {
	job, release, err := Unpack(file)
	if err != nil {
		return program{unlock: release}, err
	}
	return program{path: job.Program, name: "fletch", args: []string{"executor", "run", job.Plugin, "--"}, unlock: release}, nil
}

// Unpack returns the plugin in a file that fletch build has made, and the program that opens it. That is this program if the plugin fits
// it. The plugin stays in the file unless its file system is mounted noexec: what follows a plugin does no harm when it is opened.
// A static job is divided into its manifest and a verified copy of its program.
// release removes the files that Unpack has made, and must also be called after an error.
func Unpack(file string) (job *build.Job, release func() error, err error) {
	release = func() error { return nil }
	unfit := plugins.Fits(file) // its checksum is verified before it is opened
	mismatch, _ := errors.AsType[*plugins.Mismatch](unfit)
	if unfit != nil && mismatch == nil && !errors.Is(unfit, plugins.ErrNoCgo) || mismatch != nil && mismatch.OtherMachine {
		return nil, release, unfit
	}
	packed, err := plugins.OpenPacked(file)
	if err != nil {
		return nil, release, err
	}
	defer packed.Close()
	job = &build.Job{Plugin: file, Program: plugins.ThisFile, Static: packed.IsStatic()}
	if !packed.HasProgram() {
		_, err := plugins.Preflight(file, "") // it tells a damaged plugin from one that does not fit
		return job, release, err
	}
	if err := packed.CheckPlatform(); err != nil {
		return nil, release, err
	}
	apart := job.Static || machine.NoExec(file)
	if unfit == nil && !apart {
		job.Fits = true
		return job, release, nil
	}
	dir, err := tempDir()
	if err != nil {
		return nil, release, fmt.Errorf("unpack %s: %w", file, err)
	}
	release = func() error { return os.RemoveAll(dir) }
	if apart {
		job.Plugin = filepath.Join(dir, filepath.Base(file)) // errors name it
		job.Final = true
		err = packed.Plugin(job.Plugin)
	}
	if err == nil && unfit != nil {
		job.ProgramSum = packed.ProgramSum()
		job.Program, err = programOf(packed, dir)
	}
	if err != nil {
		err = fmt.Errorf("unpack %s: %w", file, err)
	}
	return job, release, err
}

// programOf returns the program of a plugin from the user's cache, because decompressing it takes longer than a small job. If the cache
// is of no use, the program goes into dir.
func programOf(packed *plugins.Packed, dir string) (string, error) {
	path, err := userdir.Program(packed.ProgramSum(), packed.Program)
	if err == nil && !machine.NoExec(filepath.Dir(path)) {
		return path, nil
	}
	path = filepath.Join(dir, "program")
	return path, packed.Program(path)
}

// tempDir makes a temporary directory in which programs can run.
func tempDir() (string, error) {
	parent := os.TempDir()
	if machine.NoExec(parent) {
		cache, err := xdg.Cache()
		if err != nil {
			return "", err
		}
		if parent = cache; os.MkdirAll(parent, 0o755) != nil || machine.NoExec(parent) {
			return "", fmt.Errorf("programs can't run from %s, which is mounted noexec: choose another directory with TMPDIR", os.TempDir())
		}
	}
	dir, err := os.MkdirTemp(parent, "fletch-job-")
	if err != nil {
		return "", fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	return dir, nil
}

func (p program) release() error {
	if p.unlock == nil {
		return nil
	}
	return p.unlock()
}

// checkSupports refuses a program that would ignore the variable of a command, and perform an ordinary run instead.
// Such a program can't be asked without that risk. But it can only read a variable whose name is in its file.
func (p program) checkSupports(config Config) error {
	var command, variable string
	switch {
	case config.Runs != "":
		command, variable = "fletch runs", local.RunsEnv
	case config.Local.Redo:
		command, variable = "--redo", "FLETCH_REDO"
	case config.Local.Rebuild:
		command, variable = "--rebuild", "FLETCH_REBUILD"
	default:
		return nil
	}
	code, err := os.ReadFile(p.path)
	if err != nil {
		return fmt.Errorf("read the job's program: %w", err)
	}
	if !bytes.Contains(code, []byte(variable)) {
		return fmt.Errorf("%s needs a job that calls local.Main, and is built with a current Fletch: "+
			"update its copy of Fletch (fletch vendor), and build it again", command)
	}
	return nil
}
