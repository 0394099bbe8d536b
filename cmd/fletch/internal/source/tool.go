package source

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"fletch/internal/base/sys/platform"
)

// Tool is the go tool.
type Tool struct {
	Path string
	Env  []string // as NAME=value, on top of this process's environment
}

// FewerCollections is for Tool.Env. Compiling a job with many operators then takes a seventh less time, and 150 MB more memory.
const FewerCollections = "GOGC=400"

// ErrNoGo means that there is no go tool.
var ErrNoGo = errors.New("building a job needs the go tool, which is not in PATH: install Go from https://go.dev/dl")

// FindTool finds the go tool. It also finds a common installation that is not in PATH.
func FindTool() (*Tool, error) {
	if path, err := exec.LookPath("go"); err == nil {
		return &Tool{Path: path}, nil
	}
	for _, root := range []string{os.Getenv("GOROOT"), "/usr/local/go"} {
		if path, err := exec.LookPath(filepath.Join(root, "bin", "go")); root != "" && err == nil {
			return &Tool{Path: path}, nil
		}
	}
	return nil, ErrNoGo
}

// stopWait is how long the go tool may take to clean up after an interrupt.
const stopWait = 5 * time.Second

// Run runs the go tool in a directory and returns its output. If dir is empty, it runs in the current directory. The
// error contains the tool's messages.
func (t *Tool) Run(ctx context.Context, dir string, args ...string) ([]byte, error) {
	var out, messages bytes.Buffer
	cmd := exec.CommandContext(ctx, t.Path, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &messages
	cmd.Env = append(cmd.Environ(), t.Env...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopWait
	cmd.SysProcAttr = platform.DieWithParent(&syscall.SysProcAttr{}, syscall.SIGTERM)
	err := cmd.Run()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if text := strings.TrimSpace(messages.String()); err != nil && text != "" {
		if strings.HasPrefix(text, "go: creating work dir:") {
			text += ": set TMPDIR to a writable directory"
		}
		return nil, errors.New(shorten(text))
	}
	return out.Bytes(), err
}

// maxLines limits the go tool's messages in an error. Without a network, it reports each package that it can't download.
const maxLines = 40

// shorten leaves out the progress of downloads, and what follows the first lines.
func shorten(messages string) string {
	isProgress := func(line string) bool { return strings.HasPrefix(line, "go: downloading ") }
	lines := slices.DeleteFunc(strings.Split(messages, "\n"), isProgress)
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], fmt.Sprintf("... and %d more lines", len(lines)-maxLines))
	}
	return cmp.Or(strings.Join(lines, "\n"), messages)
}
