package worker

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"

	"fletch/internal/base/auth/mask"
)

const (
	dumpBytes    = 1 << 20  // of a dump that are kept: the cause and the failing goroutine come first
	dumpLogBytes = 64 << 10 // of a dump that go to the log
	lastBytes    = 4 << 10  // of the latest output that are kept
	lineBytes    = 64 << 10 // of a line, before it is split
)

// quitMarker starts the dump that the agent itself asks for. It appears once for each thread, and in other dumps as
// well, because that is how the runtime makes each of its threads print its stack.
const quitMarker = "SIGQUIT: "

// dumpMarkers are the prefixes of the line in which the Go runtime says why it ends the process.
var dumpMarkers = []string{
	"fatal error: ", "panic: ", quitMarker, "SIGABRT: ", "SIGSEGV: ", "SIGBUS: ", "SIGILL: ", "SIGFPE: ", "SIGTRAP: ", "SIGSYS: ",
}

// threadMarker begins the line that the Go runtime prints before its dump if the kernel refuses a thread. Programs that open plugins use cgo.
const threadMarker = "runtime/cgo: pthread_create failed: Resource temporarily unavailable"

// printed keeps the part of an executor's output that explains its death.
type printed struct {
	kill func()     // ends the executor; nil unless it runs in namespaces, which limit its threads
	mask *mask.Mask // for the secrets of its job
	mu   struct {
		sync.Mutex
		log      *jobLog // nil before the executor has a job
		dump     []byte  // starts at the last line that may start a dump
		last     []byte
		noThread bool // a line began with threadMarker
	}
}

// attach also sends later output to a job's log.
func (p *printed) attach(log *jobLog) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.log = log
}

// log returns the job's log, or nil.
func (p *printed) log() *jobLog {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.mu.log
}

// read reads lines from one of the executor's pipes until its end. The lines get this level in the log.
func (p *printed) read(r io.Reader, level string) {
	lines := bufio.NewReaderSize(r, lineBytes)
	for {
		line, err := lines.ReadSlice('\n')
		if p.mask != nil {
			line = []byte(p.mask.Text(string(line)))
		}
		if len(line) > 0 {
			p.line(line, level)
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return // the end, or the deadline after the process has ended: a pipe has no other errors
		}
	}
}

func (p *printed) line(line []byte, level string) {
	p.mu.Lock()
	log := p.mu.log
	noThread := p.kill != nil && bytes.HasPrefix(line, []byte(threadMarker))
	p.mu.noThread = p.mu.noThread || noThread
	if p.beginsDumpLocked(line) {
		p.mu.dump = append(p.mu.dump[:0], line...)
	} else if n := len(p.mu.dump); n > 0 {
		p.mu.dump = append(p.mu.dump, line[:min(len(line), dumpBytes-n)]...)
		if n > dumpLogBytes {
			log = nil
		}
	}
	p.mu.last = append(p.mu.last, line...)
	if n := len(p.mu.last); n > 2*lastBytes {
		p.mu.last = append(p.mu.last[:0], p.mu.last[n-lastBytes:]...)
	}
	p.mu.Unlock()
	if noThread {
		p.kill() // the runtime would take many seconds to dump that many threads
	}
	if log != nil {
		log.add(level, string(bytes.TrimRight(line, "\r\n")))
	}
}

func (p *printed) beginsDumpLocked(line []byte) bool {
	begins := func(marker string) bool { return bytes.HasPrefix(line, []byte(marker)) }
	return slices.ContainsFunc(dumpMarkers, begins) && (len(p.mu.dump) == 0 || !begins(quitMarker))
}

// forget drops what may be a dump, before the agent asks for one.
func (p *printed) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.dump = nil
}

// explain adds what was printed to the description of an executor's end.
func (p *printed) explain(x *exit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := string(p.mu.last)
	if len(last) > lastBytes {
		_, last, _ = strings.Cut(last[len(last)-lastBytes:], "\n")
	}
	x.dump, x.last, x.noThread = string(p.mu.dump), strings.TrimSpace(last), p.mu.noThread
}
