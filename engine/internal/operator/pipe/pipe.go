package pipe

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"
	"unsafe"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/sys/subprocess"
)

const (
	// pipeBytes is how much is written to a program or read from it at a time. It is the capacity of a pipe on Linux.
	pipeBytes = 64 << 10
	// pipeBuffers is the memory of a pipe without long lines: input, what was read, a partial line, and the strings that are passed on.
	pipeBuffers = 5 * pipeBytes
	// linger is how long the processes that a program leaves behind may keep its output open without writing to it.
	linger = 2 * time.Second
)

var errNewline = errors.New("the record contains a newline, so the program would take it for several: escape it, for example as JSON")

// pipe passes the records of one run through a program. The task itself moves all bytes, with calls that never block, and parks if there
// are none to move. It takes output whenever it offers input, so full pipes can't cause a deadlock.
type pipe struct {
	task    *exec.Task
	node    int
	command string
	args    []string
	out     *exec.Output

	process *subprocess.Process // nil before the first record
	log     subprocess.Log
	input   []byte // lines that are not written yet
	chunk   []byte // for reading
	partial []byte // the beginning of an output line
	lines   int64  // of output so far
	unread  int    // bytes in the program's input when the task last parked
	held    int64  // of the task's share
}

// Stream returns the stream that writes strings as lines to a program, and feeds the lines of its output to another stream.
func Stream(t *exec.Task, node int, command string, args []string, to exec.Stream) exec.Stream {
	p := &pipe{task: t, node: node, command: command, args: args, out: exec.NewOutput(t, node, t.Program()[node].Out, to)}
	return exec.Stream{Consume: p.consume, Finish: p.finish}
}

func (p *pipe) consume(v exec.Vector) bool {
	t := p.task
	t.Enter(p.node)
	for i, line := range unsafe.Slice((*string)(v.First), len(v.Rows)) {
		t.Advance()
		t.SetRow(int(v.Rows[i]))
		if strings.IndexByte(line, '\n') >= 0 {
			t.AbortOn(t.BlameFunction(errNewline, nil))
		}
		if t.Search != nil { // no later failure belongs to a record, so a search has no use for the program
			continue
		}
		if p.process == nil {
			p.start()
		}
		for len(p.input)+len(line) >= pipeBytes && p.out.More() {
			n := pipeBytes - len(p.input)
			p.input, line = append(p.input, line[:n]...), line[n:]
			p.transfer(false)
		}
		if !p.out.More() {
			return false
		}
		p.input = append(append(p.input, line...), '\n')
	}
	return true
}

func (p *pipe) start() {
	t := p.task
	t.PublishTicks()
	process, err := subprocess.Start(p.command, p.args)
	if err != nil {
		p.fail(err)
	}
	p.process, p.held, p.log.To = process, pipeBuffers, t.Log.With("operator", t.OperatorName())
	p.input, p.chunk = make([]byte, 0, pipeBytes), make([]byte, pipeBytes)
	t.Share.Must(p.held)
	t.AtEnd(func() {
		process.Close()
		t.Share.Give(p.held)
	})
}

func (p *pipe) finish() error {
	if p.process != nil && p.out.More() {
		p.transfer(true)
	}
	return nil
}

// transfer moves bytes until the collected input is written. After the last input, it goes on until the program has ended.
func (p *pipe) transfer(last bool) {
	t, c := p.task, p.process
	// Without a source, no failure from here on or downstream is blamed on the current record.
	source, row := t.SwapSource(nil), t.EnterMany(p.node)
	rest := p.input
	for p.out.More() && (last || len(rest) > 0) {
		if c.Exited() {
			p.conclude(len(rest) > 0)
			break
		}
		written, err := c.Stdin.Write(rest)
		p.check(err)
		if rest = rest[written:]; last && len(rest) == 0 {
			c.Stdin.Close()
		}
		if read := p.read(); read || written > 0 {
			t.Alive()
			t.MaybeYield()
		} else {
			p.park(true)
		}
	}
	if !p.out.More() {
		c.Close()
	}
	p.input = p.input[:0]
	t.SwapSource(source)
	t.SetRow(row)
}

// read takes what the program has written, and reports whether there was anything.
func (p *pipe) read() bool {
	logged, err := p.process.Stderr.Read(p.chunk)
	p.check(err)
	p.log.Add(p.chunk[:logged])
	n, err := p.process.Stdout.Read(p.chunk)
	p.check(err)
	data := p.chunk[:n]
	if end := bytes.LastIndexByte(data, '\n'); end >= 0 {
		first := bytes.IndexByte(data, '\n')
		p.extend(data[:first])
		p.emit(string(p.partial))
		p.partial = p.partial[:0]
		for line := range strings.Lines(string(data[first+1 : end+1])) {
			p.emit(line[:len(line)-1])
		}
		p.out.Flush()
		data = data[end+1:]
	}
	p.extend(data)
	return logged+n > 0
}

// extend adds to the partial line. A long one needs memory for itself and for its copy as a string.
func (p *pipe) extend(data []byte) {
	if !p.out.More() {
		return
	}
	size := len(p.partial) + len(data)
	p.checkLength(size)
	if more := int64(pipeBuffers+2*(size-pipeBytes)) - p.held; more > 0 {
		p.task.AbortOn(p.task.Await(more))
		p.held += more
	}
	p.partial = append(p.partial, data...)
}

func (p *pipe) emit(line string) {
	if p.out.More() {
		p.checkLength(len(line))
		p.lines++
		*(*string)(p.out.Next()) = line
		p.out.Added(-1)
	}
}

func (p *pipe) checkLength(size int) {
	if most := p.task.MaxLineBytes; size > most && p.out.Flush() {
		p.fail(fmt.Errorf("line %d of the output of %s is longer than %d bytes: raise --max-line if the line is correct", p.lines+1, p.command, most))
	}
}

// park waits until there may be bytes to move, for a second at most. If running is set, the program's exit ends the wait too.
func (p *pipe) park(running bool) {
	t, c := p.task, p.process
	// A slow program takes long to make room in the pipe, but each of its reads is progress.
	if unread := c.Unread(); unread != p.unread {
		p.unread = unread
		t.Alive()
	}
	t.PublishTicks()
	var ready coro.Future[struct{}]
	c.Notify(running, func(err error) { ready.Complete(struct{}{}, err) })
	_, err := coro.Await(t.Coroutine, &ready)
	t.AbortOn(t.WithOperator(err))
}

// conclude takes the last output of a program that has exited, and unwinds the run unless the program has done all its work. Unwritten says
// that there was more input.
func (p *pipe) conclude(unwritten bool) {
	t, c := p.task, p.process
	c.Stdin.Close()
	if c.Err != nil {
		c.Kill()
	}
	orphaned := false
	// Processes that it has started may still be writing. The clock is read first, so that a pause of this process can't cut off output.
	for quiet := time.Now(); p.out.More() && c.Stdout.IsOpen(); t.MaybeYield() {
		late, lines, size := time.Since(quiet) > linger, p.lines, len(p.partial)
		logged := p.read()
		if p.lines > lines || len(p.partial) > size {
			quiet = time.Now()
			t.Alive()
		} else if late && c.Stdout.IsOpen() {
			orphaned = true
			break
		} else if !logged && c.Stdout.IsOpen() {
			p.park(false)
		}
	}
	c.Kill()
	n, err := c.Stderr.Read(p.chunk) // all that the pipe can hold
	p.check(err)
	p.log.Add(p.chunk[:n])
	p.log.Flush()
	switch {
	case !p.out.More():
	case c.Err != nil:
		p.fail(fmt.Errorf("%s failed: %w%s", p.command, c.Err, p.log.Tail()))
	case unwritten || c.Unread() > 0:
		p.fail(fmt.Errorf("%s exited before it had read all its input: let it read to the end, and use Limit to keep only the first records%s", p.command, p.log.Tail()))
	case orphaned:
		p.fail(fmt.Errorf("%s exited, but left processes that may still print records: "+
			"wait for them, or redirect their output, as with >/dev/null", p.command))
	case len(p.partial) > 0:
		p.emit(string(p.partial))
		p.out.Flush()
	}
}

// check unwinds the run if a pipe has failed.
func (p *pipe) check(err error) {
	if err != nil {
		p.task.AbortOn(p.task.WithOperator(fmt.Errorf("exchange lines with %s: %w", p.command, err)))
	}
}

// fail unwinds the run with a failure of the program.
func (p *pipe) fail(err error) {
	p.task.EnterMany(p.node)
	p.task.AbortOn(p.task.Blame(err, nil))
}
