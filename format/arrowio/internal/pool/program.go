package pool

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/internal/base/sys/subprocess"
)

const (
	// maxLoading is how long a program may take until it first reads its input.
	maxLoading = time.Hour
	// hintAfter is how long an answer may take before the log says what may be wrong, unless earlier ones were slow too.
	hintAfter = 20 * time.Second
	// exitGrace is how long a program may take to exit after one of its streams has ended.
	exitGrace = 5 * time.Second
	// checkEvery is how often a wait for a program checks its deadline, and whether the pool is closed.
	checkEvery = 100 * time.Millisecond
	// pipeBytes is the capacity of a pipe on Linux.
	pipeBytes = 64 << 10

	answerRule = "it must write and flush one batch before it reads the next"
)

var errLate = errors.New("the deadline has passed")

// crash means that a program has exited or stopped answering. Another process may succeed.
type crash struct {
	what    string
	tail    string // of its standard error
	advice  string // a further line, if it exited before reading
	late    bool   // it was killed at its deadline
	hasRead bool   // it has read some input, so that may be the cause
}

func (c *crash) Error() string { return c.what + c.tail + c.advice }

// brief has only the last line of standard error, where a traceback names its exception.
func (c *crash) brief() string {
	if i := strings.LastIndexByte(c.tail, '\n'); i >= 0 {
		return c.what + ": " + strings.TrimSpace(c.tail[i:])
	}
	return c.what
}

// program is one running process. It has one request at a time, so a crash belongs to that request.
type program struct {
	pool     *pool
	process  *subprocess.Process
	protocol Protocol
	output   *bufio.Reader
	log      subprocess.Log
	printed  subprocess.Log // on standard output, which must not end up within a traceback
	chunk    []byte         // for standard error

	input    []byte        // what is left to write of the request
	written  int           // bytes so far
	since    time.Time     // when the request was sent, or the program first read
	slowest  time.Duration // of its answers
	hasRead  bool
	answered bool
	hinted   bool
	err      error // that Read has returned
}

// startProgram starts a program, which the caller must close.
func startProgram(pool *pool, index int) (*program, error) {
	env := []string{fmt.Sprint("FLETCH_POOL_INDEX=", index), "PYTHONUNBUFFERED=1"}
	if os.Getenv("OMP_NUM_THREADS") == "" { // or each program would start a thread for each core
		env = append(env, fmt.Sprint("OMP_NUM_THREADS=", pool.threads.Load()))
	}
	process, err := subprocess.Start(pool.Command[0], pool.Command[1:], env...)
	if err != nil {
		return nil, err
	}
	p := &program{pool: pool, process: process, chunk: make([]byte, pipeBytes)}
	p.output = bufio.NewReader(p)
	p.protocol = pool.newProtocol(pool.request, pool.answer, p.output, p.printed.Add)
	return p, nil
}

// exchange sends a request and reads its answer. After an error, the program can only be closed.
func (p *program) exchange(request arrow.Record) (r reply, err error) {
	if p.input, err = p.protocol.Encode(request); err != nil {
		return reply{}, err
	}
	unasked := p.answered && p.output.Buffered()+p.process.Stdout.Len() > 0
	p.since = time.Now()
	r.answer, r.badRows, err = p.protocol.Decode(int(request.NumRows()))
	if err == nil && (unasked || len(p.input)+p.process.Unread() > 0) {
		err = errors.New("it wrote a batch before it had read a request for it: " + answerRule)
	}
	if err != nil {
		return reply{}, p.explain(cmp.Or(p.err, err))
	}
	p.answered, p.input, p.slowest = true, nil, max(p.slowest, time.Since(p.since))
	return r, nil
}

// Read waits for output. Meanwhile it writes the request and logs standard error, so full pipes can't cause a deadlock.
func (p *program) Read(buf []byte) (n int, _ error) {
	for n == 0 && p.err == nil {
		n, p.err = p.transfer(buf)
	}
	return n, p.err
}

// transfer moves the bytes that can be moved, or waits a moment if there are none.
func (p *program) transfer(buf []byte) (int, error) {
	c := p.process
	exited := c.Exited() // first, so that its last output is not missed
	written, writeErr := c.Stdin.Write(p.input)
	p.input, p.written = p.input[written:], p.written+written
	n, readErr := c.Stdout.Read(buf)
	if !p.hasRead && c.Unread() < p.written {
		p.hasRead, p.since = true, time.Now()
	}
	switch err := cmp.Or(writeErr, readErr, p.readLog()); {
	case err != nil:
		return 0, err
	case p.pool.closed.Load():
		return 0, errClosed
	case n == 0 && (exited || !c.Stdout.IsOpen()):
		return 0, io.EOF
	case time.Since(p.since) > p.timeout():
		return 0, errLate
	case n > 0:
		return n, nil
	}
	if p.hasRead && !p.hinted && time.Since(p.since) > max(hintAfter, 10*p.slowest) && (p.answered || p.pool.proof.Load() == nil) {
		p.hinted = true
		p.log.To.Warn("the program has not answered its batch yet: " + answerRule)
	}
	return 0, c.Wait(len(p.input) > 0, checkEvery)
}

func (p *program) readLog() error {
	n, err := p.process.Stderr.Read(p.chunk)
	p.log.Add(p.chunk[:n])
	return err
}

func (p *program) timeout() time.Duration {
	if p.hasRead {
		return p.pool.Timeout
	}
	return max(p.pool.Timeout, maxLoading)
}

// explain says why an exchange has failed.
func (p *program) explain(err error) error {
	c, name := &crash{hasRead: p.hasRead, late: errors.Is(err, errLate)}, p.pool.name()
	switch {
	case c.late:
		c.what = fmt.Sprintf("%s did not answer within %v (%s; if it is slow, raise its Timeout)", name, p.timeout(), answerRule)
	case errors.Is(err, io.EOF):
		// Python ends its stream while an exception unwinds, and only then prints the traceback.
		if c.what = name + " ended its output without an answer (it must answer all batches in one stream)"; p.awaitExit(exitGrace) && p.process.Err != nil {
			c.what = fmt.Sprintf("%s failed: %v", name, p.process.Err)
		}
	case p.err != nil:
		return fmt.Errorf("exchange batches with %s: %w", name, err)
	default: // its earlier answers may be wrong too, so another attempt must not let the job succeed
		return fault.WithClass(fault.Permanent, fmt.Errorf("the answer of %s: %w", name, err))
	}
	p.log.Flush()
	if c.tail = p.log.Tail(); !c.hasRead && !c.late {
		c.advice = startAdvice(p.pool.Command, c.tail)
	}
	return c
}

// startAdvice points to the usual reasons why a program exits at once: its script was not shipped, or PATH leads to the wrong interpreter.
func startAdvice(command []string, stderr string) string {
	if len(command) > 1 && filepath.IsLocal(command[1]) && filepath.Ext(command[1]) != "" && strings.Contains(stderr, command[1]) {
		if _, err := os.Stat(command[1]); errors.Is(err, os.ErrNotExist) {
			return fmt.Sprintf("\n%[1]s is not in the working directory: on a cluster, ship it with fletch submit --file %[1]s", command[1])
		}
	}
	if path, err := osexec.LookPath(command[0]); err == nil && path != command[0] {
		return fmt.Sprintf("\n%s is %s in the job's PATH", command[0], path)
	}
	return ""
}

// awaitExit ends the program's input, and reports whether it exits in time.
func (p *program) awaitExit(limit time.Duration) bool {
	c := p.process
	c.Stdin.Close()
	for began := time.Now(); ; {
		exited := c.Exited()
		_, err := c.Stdout.Read(p.chunk)
		if cmp.Or(err, p.readLog()) != nil || exited || time.Since(began) > limit || c.Wait(false, checkEvery) != nil {
			return exited
		}
	}
}

// close kills what is left of the program.
func (p *program) close() {
	p.log.Flush()
	p.printed.Flush()
	p.process.Close()
}
