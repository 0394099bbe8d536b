package engine_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// numberedLines returns n sorted lines of 8 bytes with their newlines.
func numberedLines(n int) []string {
	lines := make([]string, n)
	for i := range lines {
		lines[i] = fmt.Sprintf("%07d", i)
	}
	return lines
}

// piped passes lines through one process of a shell script.
func piped(lines []string, script string, args ...string) engine.Dataset[string] {
	in := engine.Repartition(engine.FromSlice(engine.NewJob("pipe"), lines), 1)
	return engine.Pipe(in, "sh", append([]string{"-c", script, "sh"}, args...)...)
}

func TestPipeOutput(t *testing.T) {
	many := numberedLines(100_000) // far more than pipes hold
	odd := []string{"", "a\r", "\xff\x00", strings.Repeat("x", 65535), strings.Repeat("y", 65536), strings.Repeat("z", 1<<20), ""}
	for _, c := range []struct {
		name, script string
		in, want     []string
	}{
		{"in blocks", "cat", many, many},
		{"line by line", `while read -r l; do echo "$l"; done`, many[:10_000], many[:10_000]},
		{"at the end", "sort -r | sort", many, many},
		{"never", "cat >/dev/null", many, nil},
		{"before it reads", "seq -f %07g 0 99999; cat >/dev/null", many, many},
		{"with closed output", "exec >&- 2>&-; cat >/dev/null", many, nil},
		{"with much on standard error", "tee /dev/stderr", many, many},
		{"without a last newline", `cat; printf end`, many[:1], []string{many[0], "end"}},
		{"odd lines", "cat", odd, odd},
		{"no records", "echo started", nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, check := range []bool{false, true} {
				got, err := local.CollectWith(t.Context(), piped(c.in, c.script), local.Config{Parallelism: 1, Check: check})
				if err != nil || !slices.Equal(got, c.want) {
					t.Errorf("%d lines, want %d: %v", len(got), len(c.want), err)
				}
			}
		})
	}
}

func TestPipeFailures(t *testing.T) {
	few, many := numberedLines(3), numberedLines(100_000)
	script := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	source := func() engine.Dataset[string] { return engine.FromSlice(engine.NewJob("pipe"), few) }
	for want, out := range map[string]engine.Dataset[string]{
		"exit status 3; its standard error ends with:\n  1987\n": piped(many, "seq 2000 >&2; printf last >&2; exit 3"),
		"  2000\n  last":                      piped(few, "cat; seq 2000 >&2; printf last >&2; exit 3"),
		"signal: terminated":                  piped(few, "kill 0"),
		"exited before it had read all":       piped(few, "read -r l"),
		"before it had read all its input":    piped(many, "head -1"),
		"line 4 of the output of sh is longe": piped(few, "cat; cat /dev/zero"),
		"raise --max-line":                    piped(few, "cat; printf '%101s\n' x"),
		"fletch submit --file":                engine.Pipe(source(), "no-such-program"),
		"chmod +x":                            engine.Pipe(source(), script),
		"the command is empty":                engine.Pipe(source(), ""),
		"panic: after the pipe":               engine.Map(piped(many, "cat"), func(string) string { panic("after the pipe") }),
	} {
		_, err := local.CollectWith(t.Context(), out, local.Config{MaxLineBytes: 100, MaxFailedRecords: 5})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "pipe_test.go:") || strings.Contains(err.Error(), "at the record") {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestPipeRecordWithNewline(t *testing.T) {
	out := piped([]string{"a", "b\nc", "d"}, "cat")
	if _, err := local.Collect(t.Context(), out); err == nil || !strings.Contains(err.Error(), "contains a newline") || !strings.Contains(err.Error(), `b\nc`) {
		t.Errorf("error %v", err)
	}
	if got, err := local.CollectWith(t.Context(), out, local.Config{MaxFailedRecords: 1}); err != nil || !slices.Equal(got, []string{"a", "d"}) {
		t.Errorf("with a quarantine: %q, %v", got, err)
	}
}

// TestPipeCountsWhatLinesKeep folds one line in a hundred. Each keeps all that was read with it in memory.
func TestPipeCountsWhatLinesKeep(t *testing.T) {
	const printed = 32 << 20
	job := engine.NewJob("pipe")
	lines := engine.Pipe(engine.FromSlice(job, []string{"a"}), "sh", "-c", fmt.Sprintf("cat >/dev/null; seq -f %%063g %d", printed/64))
	rare := engine.Filter(lines, func(line string) bool { return strings.HasSuffix(line, "00") })
	first := engine.Reduce(engine.KeyBy(rare, func(line string) string { return line }), func(a, _ string) string { return a })
	textio.Write(engine.Keys(first), filepath.Join(t.TempDir(), "out"))
	result, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, MemoryBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	if peak := result.Stages[0].Metrics.PeakBytes; peak < printed/2 {
		t.Errorf("the task counts %d bytes", peak)
	}
}

func TestPipeLogsStandardError(t *testing.T) {
	var log bytes.Buffer
	out := piped([]string{"a"}, `cat; printf '%9000s\n' x >&2; seq 5000 >&2`)
	if _, err := local.CollectWith(t.Context(), out, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))}); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"msg=999 ": true, "msg=1000 ": false, "is not logged": true, strings.Repeat(" ", 3000): false} {
		if strings.Contains(log.String(), text) != want {
			t.Errorf("the log has %.20q: %v", text, !want)
		}
	}
}

// withChild begins a script whose shell and a child of it keep the FIFO $1 open for writing.
const withChild = `exec 3>"$1"; sleep 100000 >/dev/null & echo >&3; `

// watchProcesses returns a FIFO for withChild. It calls started when the child runs. Wait returns when both processes have ended.
func watchProcesses(t *testing.T, started func()) (fifo string, wait func()) {
	fifo = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f, err := os.Open(fifo)
		if err != nil {
			t.Error(err)
			return
		}
		defer f.Close()
		f.Read(make([]byte, 1))
		started()
		io.Copy(io.Discard, f)
	}()
	return fifo, func() { <-ended }
}

func TestPipeLeavesNoProcess(t *testing.T) {
	for name, c := range map[string]struct{ script, err string }{
		"success": {"cat", "<nil>"}, "failure": {"exit 1", "exit status 1"}, "limit": {"yes", "<nil>"}, "cancelled": {"wait", "stop now"},
		"late output": {"cat; (sleep 100000; echo late) &", "wait for them, or redirect their output"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			fifo, wait := watchProcesses(t, func() {
				if name == "cancelled" {
					cancel(errors.New("stop now"))
				}
			})
			if _, err := local.Collect(ctx, engine.Limit(piped(numberedLines(3), withChild+c.script, fifo), 5)); !strings.Contains(fmt.Sprint(err), c.err) {
				t.Errorf("error %v, want %s", err, c.err)
			}
			wait()
		})
	}
}

func TestPipeEndsWithKilledParent(t *testing.T) {
	const variable = "PIPE_TEST_FIFO"
	if fifo := os.Getenv(variable); fifo != "" {
		collect(t, piped([]string{"a"}, withChild+"wait", fifo))
		return
	}
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	fifo, wait := watchProcesses(t, kill)
	parent := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env = append(os.Environ(), variable+"="+fifo, "TMPDIR="+t.TempDir())
	if err := parent.Run(); ctx.Err() == nil {
		t.Fatalf("the parent ended by itself: %v", err)
	}
	wait()
}
