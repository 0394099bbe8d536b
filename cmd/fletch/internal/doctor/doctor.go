// Package doctor checks what Fletch needs on a machine. This package is not an API.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/xdg"
)

// Level is the severity of a finding.
type Level string

// The levels.
const (
	OK   Level = "ok"
	Warn Level = "warn"
	Fail Level = "fail"
)

// Finding is the result of a check.
type Finding struct {
	Check string `json:"check"`
	Level Level  `json:"level"`
	Text  string `json:"text"` // what was found, and what to do unless the level is ok
}

// checkFunc performs one check.
type checkFunc = func(context.Context) (Level, string)

// checkTimeout is the time limit of one check.
const checkTimeout = 15 * time.Second

// Run performs all checks, one after the other. sandbox returns why a worker can't sandbox jobs here, or what Landlock
// hides if it has to use that. groups says whether the machine has cgroups that can limit them. cluster checks the
// cluster.
func Run(ctx context.Context, sandbox func() (landlock string, err error), groups bool, cluster checkFunc) []Finding {
	run := func(name string, check checkFunc) Finding {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		level, text := check(ctx)
		return Finding{name, level, text}
	}
	return []Finding{
		run("go", goTool), run("gcc", compiler), run("cache", cache),
		run("memory", memory), run("tmp", temporary), run("cores", cores), run("files", files),
		run("jobs", jobs(sandbox, groups)), run("cluster", cluster),
	}
}

// needsGo is the version that Fletch's go.mod names.
const needsGo = "go1.27"

// onlyForBuilds is appended to findings about tools that only builds need.
const onlyForBuilds = "; a machine that only runs masters or workers does not need it"

// goTool checks that jobs can be built here.
func goTool(ctx context.Context) (Level, string) {
	tool, err := source.FindTool()
	if err != nil {
		return Warn, err.Error() + onlyForBuilds
	}
	out, err := tool.Run(ctx, "/", "env", "GOVERSION", "GOTOOLCHAIN", "GOMODCACHE")
	if err != nil {
		return Fail, fmt.Sprintf("%s does not work: %v", tool.Path, err)
	}
	found, rest, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	toolchain, modules, _ := strings.Cut(rest, "\n")
	if toolchain == "local" && version.Compare(found, needsGo) < 0 { // otherwise it fetches a newer one
		return Fail, fmt.Sprintf("%s is %s, but jobs need %s: install it, or set GOTOOLCHAIN=auto", tool.Path, found, needsGo)
	}
	if err := os.MkdirAll(modules, 0o755); err != nil || unix.Access(modules, unix.W_OK) != nil {
		return Warn, fmt.Sprintf("the go tool can't store more modules in %s: if one is missing, set GOMODCACHE to a writable directory", modules)
	}
	return OK, found + " at " + tool.Path
}

func compiler(ctx context.Context) (Level, string) {
	name := cmp.Or(os.Getenv("CC"), "gcc")
	out, err := exec.CommandContext(ctx, name, "--version").Output()
	if err != nil {
		return Warn, fmt.Sprintf("plugins are linked with %s, which does not run here (%v): jobs are built as static programs until you install it, or set CC", name, err)
	}
	first, _, _ := strings.Cut(string(out), "\n")
	return OK, first
}

func cache(context.Context) (Level, string) {
	dir, err := xdg.Cache()
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	var f *os.File
	if err == nil {
		f, err = os.CreateTemp(dir, "doctor-")
	}
	if err == nil {
		err = errors.Join(f.Close(), os.Remove(f.Name()))
	}
	if err != nil {
		return Fail, fmt.Sprintf("there is no directory for built jobs: %v: set XDG_CACHE_HOME to a writable directory", err)
	}
	if machine.NoExec(dir) {
		return Fail, dir + " is mounted noexec, so built jobs can't run there: set XDG_CACHE_HOME to another directory"
	}
	return OK, dir
}

// Below these values, doctor warns.
const (
	recommendedMemory = 1 << 30
	recommendedFiles  = 4096
)

func memory(context.Context) (Level, string) {
	bytes, limitedBy := machine.MemoryLimit()
	text := fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
	if limitedBy != "" {
		text += ", the limit in " + limitedBy
	}
	if bytes < recommendedMemory {
		return Warn, text + ": only small jobs will run well"
	}
	return OK, text
}

// temporary checks the directory for data that does not fit into memory.
func temporary(context.Context) (Level, string) {
	dir, release, err := tempdir.New(os.Getenv("FLETCH_TMP"))
	if err != nil {
		return Fail, fmt.Sprintf("%v: set TMPDIR or FLETCH_TMP to a writable directory", err)
	}
	if err := release(); err != nil {
		return Warn, fmt.Sprintf("%v: temporary files of jobs remain there until you delete them", err)
	}
	parent := filepath.Dir(dir)
	var s unix.Statfs_t
	if err := unix.Statfs(parent, &s); err != nil {
		return Warn, err.Error()
	}
	text := fmt.Sprintf("%s, %.1f GiB free", parent, float64(s.Bavail)*float64(s.Bsize)/(1<<30))
	if tempdir.InMemory(parent) {
		return Warn, text + ", but it is in memory, and its files are those that do not fit into memory: set TMPDIR or FLETCH_TMP to a directory on a disk"
	}
	return OK, text
}

func cores(context.Context) (Level, string) {
	n := runtime.GOMAXPROCS(0)
	if n == 1 {
		return Warn, "1: tasks run one after the other"
	}
	return OK, fmt.Sprint(n)
}

func files(context.Context) (Level, string) {
	n := machine.OpenFiles()
	if n < recommendedFiles {
		return Warn, fmt.Sprintf("a process may open %d files: raise the limit with ulimit -n %d, or LimitNOFILE= of the systemd unit", n, recommendedFiles)
	}
	return OK, fmt.Sprintf("a process may open %d", n)
}

// jobs checks whether a worker can sandbox jobs.
func jobs(sandbox func() (landlock string, err error), groups bool) checkFunc {
	return func(context.Context) (Level, string) {
		switch landlock, err := sandbox(); {
		case landlock != "":
			return Warn, "this machine allows no user namespaces, so fletch worker uses Landlock: " + landlock + "; fletch cluster up uses no sandbox"
		case err != nil:
			return Warn, fmt.Sprintf("on a worker here, they could read the cluster's secret and the data of other jobs: %v: docs/guide/security.md says what to allow", err)
		}
		text := "a worker here confines them to their own data, and looks at their memory ten times a second"
		if groups {
			text = "a worker here confines them to their own data; in a unit with Delegate=yes, the kernel limits their memory"
		}
		if os.Geteuid() == 0 {
			text += "; run it as another user than root, as they have its rights"
		}
		return OK, text
	}
}
