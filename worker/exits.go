package worker

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/api"
)

// deathError is the error of attempts that ended with their executor.
type deathError struct {
	text        string
	frames      string
	outOfMemory bool
	disk        api.Error_Disk
}

func (e *deathError) Error() string { return e.text }

// Frames returns the lines of the job's code that were running, two for each frame.
func (e *deathError) Frames() string { return e.frames }

const maxCause = 1 << 10 // bytes of a panic's message

// cause returns why an executor ended unexpectedly, and the class of that failure.
func (x *exit) cause() (what, frames string, class fault.Class) {
	printed := ""
	if x.last != "" {
		printed = fmt.Sprintf("; its last output: %q", x.last[max(0, len(x.last)-maxCause):])
	}
	switch {
	case x.err != nil:
		return x.err.Error(), "", fault.Retryable
	case x.oomKilled:
		return "the kernel killed it because the jobs of this worker have used up its memory: " + memoryAdvice, "", fault.Interrupted
	case x.noThread && x.beforeHello:
		return "start an executor: this machine has no thread left for it", "", fault.Retryable
	case x.noThread:
		return fmt.Sprintf("it could not start a thread: a job may have %d processes and threads on a worker, if the machine allows that many", confine.MaxProcesses), "", fault.User
	case x.beforeHello && x.status.Exited():
		return fmt.Sprintf("start an executor: it exited with code %d%s", x.status.ExitStatus(), printed), "", fault.Retryable
	case x.status.Exited() && x.status.ExitStatus() != exitDump || x.status.Exited() && x.dump == "":
		guess := "does the job call os.Exit or log.Fatal? Return an error instead"
		if x.idle {
			guess = "was the worker stopped for a while?"
		}
		return fmt.Sprintf("it exited with code %d: %s%s", x.status.ExitStatus(), guess, printed), "", fault.User
	case x.status.Signaled() && slices.Contains(externalSignals, x.status.Signal()):
		return fmt.Sprintf("it was killed from outside, by signal %d (%v): by hand, or by the kernel because memory ran out",
			x.status.Signal(), x.status.Signal()), "", fault.Interrupted
	case x.dump == "":
		return fmt.Sprintf("it was killed by signal %d (%v)%s", x.status.Signal(), x.status.Signal(), printed), "", fault.User
	}
	d := parseDump(x.dump)
	frames = d.culprit().frames
	if x.outOfMemory() {
		return d.cause + ": " + memoryAdvice, frames, fault.User
	}
	if frames == "" {
		return d.cause + ", in the engine, not in the job's code: please report it", "", fault.Retryable
	}
	return d.cause, frames, fault.User
}

// outOfMemory reports whether the kernel or the Go runtime has ended the executor for lack of memory.
func (x *exit) outOfMemory() bool {
	cause := parseDump(x.dump).cause
	return x.oomKilled || !strings.HasPrefix(cause, "panic") && (strings.Contains(cause, "out of memory") || strings.Contains(cause, "cannot allocate memory"))
}

// failedToExec reports whether the kernel or the program itself refused to run. An executor that was late or was killed may do better next time.
func (x *exit) failedToExec() bool {
	return errors.Is(x.err, unix.ENOEXEC) || x.err == nil && x.status.Exited()
}

// exitDump is the exit code of the Go runtime after a panic or a fatal error, unless it ends with SIGABRT.
const exitDump = 2

// externalSignals are the signals that come from outside, unless user code sends them to itself.
var externalSignals = []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}

// dump is what the Go runtime printed when it ended the process.
type dump struct {
	cause      string
	goroutines []goroutine // the one that caused the end first, if there is one
}

type goroutine struct {
	frames string // of the job's code, two lines each, the latest call first
	called bool   // by the engine, or while the plugin was opened
}

// parseDump parses a dump.
func parseDump(text string) dump {
	head, _, _ := strings.Cut(text, "\n\n")
	if at := strings.Index(head, "\ngoroutine "); at >= 0 {
		head = head[:at]
	}
	d := dump{cause: strings.TrimSpace(head[:min(len(head), maxCause)])}
	var lines []string
	collect := func() {
		if len(lines) > 0 {
			d.goroutines = append(d.goroutines, parseGoroutine(lines[1:]))
		}
		lines = nil
	}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.HasPrefix(line, "goroutine "):
			collect()
			lines = append(lines, line)
		case line == "" || strings.HasPrefix(line, "-----"):
			collect()
		case len(lines) > 0:
			lines = append(lines, line)
		}
	}
	collect()
	return d
}

// culprit returns the goroutine that the runtime blames.
func (d *dump) culprit() goroutine {
	if len(d.goroutines) == 0 {
		return goroutine{}
	}
	return d.goroutines[0]
}

// userFrames returns the frames of the job's code that the engine has called, for some goroutines.
func (d *dump) userFrames() string {
	var found []string
	for _, g := range d.goroutines {
		if g.called && g.frames != "" && !slices.Contains(found, g.frames) && len(found) < maxStacks {
			found = append(found, g.frames)
		}
	}
	return strings.Join(found, "\n")
}

const (
	maxStacks = 4  // shown for a hanging executor
	maxFrames = 16 // shown for a stack
)

// runtimePackages are the prefixes of calls that belong to panics, waits and coroutines.
var runtimePackages = []string{"runtime.", "runtime/", "internal/", "panic(", "iter.Pull", "sync."}

// ours are the prefixes of calls that don't belong to a job. callers are those of them that call a job's code: its
// functions and, when its plugin is opened, its init functions.
var (
	ours = []string{
		"fletch/engine.", "fletch/engine/", "fletch/format/", "fletch/shuffle", "fletch/storage", "fletch/worker/",
		"fletch/local", "fletch/cmd/", "fletch/internal/", "fletch/fault", "fletch/report", "google.golang.org/", "github.com/apache/arrow/", "plugin.",
	}
	callers = []string{"fletch/engine.", "fletch/engine/", "plugin."}
)

// parseGoroutine parses the lines of a goroutine after the first one. Each call has two lines: its name and its
// position. The job's calls are those above the first one in ours.
func parseGoroutine(lines []string) (g goroutine) {
	begins := func(call string, names []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(call, name) })
	}
	var frames strings.Builder
	count, last, repeated := 0, "", 0
	for i := 0; i+1 < len(lines) && !strings.HasPrefix(lines[i], "created by "); i++ {
		call, place := lines[i], lines[i+1]
		if !strings.HasPrefix(place, "\t") {
			continue // a remark, for example about omitted frames
		}
		i++
		if begins(call, runtimePackages) {
			continue
		}
		if begins(call, ours) {
			g.called = begins(call, callers)
			break
		}
		if arguments := strings.LastIndexByte(call, '('); arguments > 0 {
			call = call[:arguments]
		}
		place, _, _ = strings.Cut(strings.TrimSpace(place), " +0x")
		frame := "  " + call + "\n      " + place + "\n"
		if frame == last {
			repeated++
			continue
		}
		last = frame
		if count++; count > maxFrames {
			continue
		}
		if repeated > 0 {
			fmt.Fprintf(&frames, "  ... and so on, %d times\n", repeated)
			repeated = 0
		}
		frames.WriteString(frame)
	}
	if repeated > 0 {
		frames.WriteString("  ... and so on\n")
	}
	g.frames = frames.String()
	return g
}
