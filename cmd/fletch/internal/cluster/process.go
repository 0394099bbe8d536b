package cluster

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// daemon is a process that this one has started.
type daemon struct {
	*Process
	log    string     // the file that receives its output
	from   int64      // the offset in that file where its output begins
	exited chan error // receives the result of Wait; capacity 1
}

// startDaemon starts a program in the background. It runs in a new session, so it continues when this process and its
// terminal end.
func startDaemon(config Config, p *Process, args ...string) (*daemon, error) {
	logs := filepath.Join(config.Dir, "logs")
	if err := os.MkdirAll(logs, 0o700); err != nil {
		return nil, err
	}
	d := &daemon{Process: p, log: filepath.Join(logs, p.ID+".log"), exited: make(chan error, 1)}
	f, err := os.OpenFile(d.log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	d.from = info.Size()
	cmd := exec.Command(config.Program, args...) //nolint:noctx // the program outlives this process
	cmd.Dir, cmd.Stdout, cmd.Stderr = config.Dir, f, f
	cmd.Env = append(cmd.Environ(), config.Env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", p.ID, err)
	}
	// The process is a child that was not waited for yet, so /proc has an entry for it even if it has ended.
	p.PID = cmd.Process.Pid
	stat, err := readStat(p.PID)
	if err == nil {
		p.Started, p.Boot = stat.started, bootID()
	}
	go func() { d.exited <- cmd.Wait() }()
	return d, err
}

// The limits of the log excerpts in errors.
const (
	lastLines = 10
	lastBytes = 8 << 10
)

// logTail returns the last lines that the process printed.
func (d *daemon) logTail() string {
	f, err := os.Open(d.log)
	if err != nil {
		return ""
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	text, err := io.ReadAll(io.NewSectionReader(f, max(d.from, info.Size()-lastBytes), lastBytes))
	if err != nil {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-lastLines):], "\n")
}

// stat is the kernel's information about a process.
type stat struct {
	state   byte
	started uint64
}

// readStat reads /proc/PID/stat. The process's name is in parentheses and may contain anything, so fields are counted
// from its end.
func readStat(pid int) (stat, error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return stat{}, err
	}
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	const state, started = 0, 19 // fields 3 and 22 of proc(5)
	if len(fields) <= started {
		return stat{}, fmt.Errorf("process %d: /proc/%d/stat has an unknown format", pid, pid)
	}
	ticks, err := strconv.ParseUint(fields[started], 10, 64)
	return stat{fields[state][0], ticks}, err
}

func bootID() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// running reports whether the process is running. A later process with the same PID does not count.
func (p *Process) running() bool {
	if p.PID <= 0 {
		return false
	}
	s, err := readStat(p.PID)
	return p.is(s, err) && s.state != 'Z' && s.state != 'X'
}

// is reports whether s, which was read for p's PID, belongs to p.
func (p *Process) is(s stat, err error) bool {
	return err == nil && s.started == p.Started && p.Boot == bootID()
}
