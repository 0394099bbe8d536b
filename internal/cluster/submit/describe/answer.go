package describe

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
	"fletch/internal/cluster/api"
)

// An answer is a sequence of parts. Each part is a byte for its kind, the length in four bytes (little-endian), and a
// message.
const (
	partOpened   = 1 + iota // api.Opened: the plugin is open, and the function Job is about to be called
	partGraph               // api.Graph
	partFailed              // api.Error
	partUsage               // api.Error: the job does not accept the arguments
	partHelp                // no message: the job has printed its help
	partUsesTime            // no message: the function Job has called Submitted; it precedes the graph
)

const (
	partHead       = 5
	maxAnswerBytes = api.MaxMessageBytes + 3*partHead
)

// answer is what the child has reported.
type answer struct {
	Description
	opened bool
	err    error
}

// complete reports whether the answer has a result.
func (a answer) complete() bool { return a.Graph != nil || a.err != nil }

// where names the code that ran last.
func (a answer) where() string {
	if a.opened {
		return "the function Job"
	}
	return "the loading of the plugin, which runs its init functions,"
}

// parseAnswer reads as many parts as there are. If it fails, the answer has the parts before the error.
func parseAnswer(b []byte, secrets *mask.Mask) (a answer, err error) {
	for len(b) > 0 && !a.complete() {
		if len(b) < partHead || uint64(binary.LittleEndian.Uint32(b[1:])) > uint64(len(b)-partHead) {
			return a, fmt.Errorf("%d bytes that are not a complete part", len(b))
		}
		n := int(binary.LittleEndian.Uint32(b[1:]))
		if err := a.part(b[0], b[partHead:partHead+n], secrets); err != nil {
			return a, err
		}
		b = b[partHead+n:]
	}
	return a, nil
}

func (a *answer) part(kind byte, message []byte, secrets *mask.Mask) (err error) {
	switch kind {
	case partOpened:
		var m api.Opened
		err = proto.Unmarshal(message, &m)
		a.opened = true
		if err == nil && m.GetProtocol() < api.Protocol { // a later program refuses this parent: see Answer
			a.err = api.ErrOldProgram
		}
	case partUsesTime:
		a.UsesTime = true
	case partGraph:
		a.Graph, err = parseGraph(message)
	case partHelp:
		a.err = flag.ErrHelp
	case partFailed, partUsage:
		var m api.Error
		if err := proto.Unmarshal(message, &m); err != nil {
			return err
		}
		m.Message = secrets.Text(m.GetMessage())
		if a.err = m.Err(); kind == partUsage {
			a.err = &UsageError{a.err}
		}
	}
	return err
}

func parseGraph(message []byte) (*plan.Graph, error) {
	var m api.Graph
	if err := proto.Unmarshal(message, &m); err != nil {
		return nil, err
	}
	g, err := m.Plan()
	if err == nil {
		err = g.Validate()
	}
	if err != nil {
		return nil, err
	}
	return g, nil
}

// Loader checks and opens a plugin, and returns its function Job.
type Loader func(path, sha256 string, args []string) (func(args []string) (*engine.Job, error), error)

// Verified returns the parent's Config.Verified and Config.Fits to the child.
func Verified() (version string, fits bool) {
	return os.Getenv(verifiedEnv), os.Getenv(fitsEnv) == "true"
}

// errOldSubmitter means that the parent has a lower protocol. It would pass on only what it knows of the graph.
var errOldSubmitter = fault.WithClass(fault.Permanent, errors.New(
	"the job is built with a later version of Fletch than the program that submits it: upgrade that program"))

// Answer is the child's side of Job. It calls the plugin's function Job and writes the result to w.
func Answer(w io.Writer, load Loader, path, sha256 string, args []string) error {
	if err := limitData(); err != nil {
		return err
	}
	if parent, err := strconv.Atoi(os.Getenv(protocolEnv)); err != nil || parent < api.Protocol {
		return writePart(w, partFailed, api.ErrorOf(errOldSubmitter))
	}
	graph, err := describe(w, load, path, sha256, args)
	switch {
	case err == nil:
		return writePart(w, partGraph, api.GraphOf(graph))
	case errors.Is(err, flag.ErrHelp):
		return writePart(w, partHelp, nil)
	case fault.ClassOf(err) == fault.Retryable: // an error of the job itself
		return writePart(w, partUsage, api.ErrorOf(err))
	}
	return writePart(w, partFailed, api.ErrorOf(err))
}

// describe returns the job's graph. Errors from the function Job keep their class.
func describe(w io.Writer, load Loader, path, sha256 string, args []string) (*plan.Graph, error) {
	declare, err := load(path, sha256, args)
	if err != nil {
		return nil, err
	}
	if err := writePart(w, partOpened, &api.Opened{Protocol: api.Protocol}); err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	submitted := time.Now()
	if nanos, err := strconv.ParseInt(os.Getenv(submittedEnv), 10, 64); err == nil && nanos != 0 {
		submitted = time.Unix(0, nanos)
	}
	job, err := engine.DeclareAt(declare, args, submitted)
	if err != nil {
		return nil, err
	}
	if job.UsesTime() {
		if err := writePart(w, partUsesTime, nil); err != nil {
			return nil, fault.WithClass(fault.Permanent, err)
		}
	}
	graph, err := job.Submission()
	if err == nil {
		err = errors.Join(pathname.AbsoluteInputs(graph), pathname.AbsoluteOutputs(graph))
	}
	return graph, fault.WithClass(fault.Permanent, err)
}

func writePart(w io.Writer, kind byte, message proto.Message) error {
	b := make([]byte, partHead)
	if message != nil {
		var err error
		if b, err = (proto.MarshalOptions{}).MarshalAppend(b, message); err != nil {
			return err
		}
	}
	b[0] = kind
	binary.LittleEndian.PutUint32(b[1:], uint32(len(b)-partHead))
	_, err := w.Write(b)
	return err
}

// limitData limits the data of this process to half of the machine's memory, but no less than 1 GiB. So the process
// ends with Go's message about memory before the machine runs out of it.
func limitData() error {
	return platform.LimitData(max(uint64(machine.Memory()/2), 1<<30))
}
