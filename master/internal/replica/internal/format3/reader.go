// Package format3 translates what masters of versions 1.0 to 1.10 have stored into today's messages. It is the only
// code that knows the old commands and records. How a cluster migrates: docs/format/raft.md.
//
// Most messages only change their kind, or get a field that was once derived from a text. Jobs of 1.8 and earlier need
// more, because they have no plan: every master of those versions computed it. Today's state machine can't apply their
// commands, so a Reader follows these jobs itself, and returns them as ended jobs. The package never plans.
package format3

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/auth/secretargs"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// Number is the number of the format.
const Number = 3

// Reader translates the records of a snapshot, and then the commands that follow it.
type Reader struct {
	jobs       []*job // those without a plan
	byID       map[string]*job
	current    *job            // the one to which the next records belong; nil if that job has a plan
	withoutRun map[string]bool // the IDs of jobs whose stored graph has no run
}

// NewReader returns a Reader that has seen nothing.
func NewReader() *Reader { return &Reader{byID: map[string]*job{}, withoutRun: map[string]bool{}} }

func (r *Reader) add(j *job) {
	r.jobs = append(r.jobs, j)
	r.byID[j.record.GetId()] = j
}

// oldField returns the values of a field that today's message lacks. That of an integer is in its wire encoding.
func oldField(m proto.Message, number protowire.Number) (values [][]byte) {
	for rest := m.ProtoReflect().GetUnknown(); len(rest) > 0; {
		// The unknown fields of a decoded message are well-formed.
		have, kind, tagBytes := protowire.ConsumeTag(rest)
		end := tagBytes + protowire.ConsumeFieldValue(have, kind, rest[tagBytes:])
		value := rest[tagBytes:end]
		rest = rest[end:]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		if have == number {
			values = append(values, value)
		}
	}
	return values
}

// decodeOld decodes the first of some old fields that m has, and reports whether it has one.
func decodeOld(m, into proto.Message, numbers ...protowire.Number) (bool, error) {
	for _, number := range numbers {
		if values := oldField(m, number); len(values) > 0 {
			return true, proto.Unmarshal(values[0], into)
		}
	}
	return false, nil
}

// maskArgs masks the passwords in a job's arguments, which were stored as they were typed. Only the job's program
// needed them, and it never runs again.
func maskArgs(args [][]byte) [][]byte { return api.BytesOf(secretargs.Mask(api.Strings(args))) }

// endingOf returns the state.Ending of a failure, which before 1.10 only its message tells.
func endingOf(stored, class uint32, message string) uint32 {
	rolledBack := strings.HasSuffix(message, ": its commit was rolled back, and nothing is published")
	switch {
	case stored != 0:
		return stored
	case class == uint32(fault.Cancelled) && rolledBack:
		return uint32(state.RolledBack)
	case strings.HasPrefix(message, "the masters were restored from a backup in which this job was unfinished. "):
		return uint32(state.BackedUp)
	}
	return 0
}
