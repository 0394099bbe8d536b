package local

import (
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"fletch/engine"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/tempdir"
)

// StatusEnv names the variable that holds the number of a file descriptor. Main writes to it what the parent process needs to know if this
// process ends unexpectedly, such as by os.Exit in the job's code. Before the job runs, it writes a line "output" with the quoted path of
// each output of files, and a line "connector" with the quoted name of each other one, and a line "position" if it reads
// only what is new. Once it can be resumed, it writes a line "checkpoints" with the quoted directory. Before it publishes the first one, it
// writes a line "publishing" with the job's ID, and another without an ID if the job is cancelled after its commit has rolled back.
// If an output is -, it writes a line "printing" before it publishes.
// Just before it exits, it writes a line "ended" with the exit code.
const StatusEnv = "FLETCH_STATUS_FD"

// Status is what a process that called Main has reported.
type Status struct {
	Outputs     []string // the outputs that the job writes: absolute paths or URLs
	Connectors  []string // the names of its other sinks
	Position    bool     // the outputs store what the job has read
	Checkpoints string   // the directory from which the job can be resumed
	Publishing  string   // the job's ID, once outputs may be published
	Printing    bool     // records may have gone to standard output
	Ended       bool     // Main ended the process itself, with Code
	Code        int      // one of the Exit constants
}

// ParseStatus parses what Main wrote. It ignores a line that the end of the process has cut off.
func ParseStatus(text string) Status {
	var s Status
	for line := range strings.Lines(text) {
		line, whole := strings.CutSuffix(line, "\n")
		if !whole {
			break
		}
		word, rest, _ := strings.Cut(line, " ")
		switch word {
		case "output":
			if path, err := strconv.Unquote(rest); err == nil {
				s.Outputs = append(s.Outputs, path)
			}
		case "connector":
			if name, err := strconv.Unquote(rest); err == nil {
				s.Connectors = append(s.Connectors, name)
			}
		case "position":
			s.Position = true
		case "checkpoints":
			s.Checkpoints, _ = strconv.Unquote(rest) //nolint:errcheck // it stays empty
		case "publishing":
			s.Publishing = rest
		case "printing":
			s.Printing = true
		case "ended":
			code, err := strconv.Atoi(rest)
			s.Ended, s.Code = err == nil, code
		}
	}
	return s
}

// Sweep removes what dead processes have left behind: intermediate data, and parts of outputs that were not published.
// Data of running processes stays.
func Sweep(config Config, outputs []string) {
	tempdir.SweepAll(config.TempDir)
	for _, path := range outputs {
		publish.SweepOutput(path)
	}
}

// status is where Main reports. The zero status reports nowhere.
type status struct {
	file           *os.File
	stdout, stderr *os.File // the real ones, if fletch run masks what this process prints; otherwise nil
}

func openStatus() status {
	var s status
	if fd, ok := takeDescriptor(StatusEnv); ok {
		s.file = inherit(fd, "status")
	}
	if fd, ok := takeDescriptor(mask.OutputsVariable); ok {
		s.stdout, s.stderr = inherit(fd, "result"), inherit(fd+1, "standard error")
		// If fletch run is killed, printing to its pipes must not end this process before it has cleaned up.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	}
	return s
}

// takeDescriptor returns the number in a variable, and removes the variable.
func takeDescriptor(variable string) (fd int, ok bool) {
	fd, err := strconv.Atoi(os.Getenv(variable))
	return fd, err == nil && fd > 2 && os.Unsetenv(variable) == nil
}

// inherit opens a descriptor for this process only. Processes that the job starts must not write to it or keep it open.
func inherit(fd int, name string) *os.File {
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}

func (s status) outputs(job *engine.Job) {
	graph, err := job.Graph()
	if s.file == nil || err != nil || pathname.AbsoluteOutputs(graph) != nil {
		return // the error is reported when the job runs
	}
	if graph.OnlyNew() {
		s.printf("position\n")
	}
	for _, n := range graph.Nodes {
		if n.WritesFiles() && !n.WritesStdout() {
			fmt.Fprintf(s.file, "output %q\n", n.Sink.Path)
		} else if n.Sink != nil && n.Connector != nil {
			fmt.Fprintf(s.file, "connector %q\n", n.Connector.Name)
		}
	}
}

func (s status) checkpoints(dir string) { s.printf("checkpoints %q\n", dir) }
func (s status) publishing(job string)  { s.printf("publishing %s\n", job) }
func (s status) printing()              { s.printf("printing\n") }
func (s status) ended(code int)         { s.printf("ended %d\n", code) }

func (s status) printf(format string, args ...any) {
	if s.file != nil {
		fmt.Fprintf(s.file, format, args...)
	}
}
