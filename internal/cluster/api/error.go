package api

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
)

// Limits for the contents of an Error. It may be sent in the headers of a reply, whose size is limited.
const (
	maxMessage = 16 << 10 // bytes
	maxFrames  = 64 << 10 // bytes
	maxLost    = 10_000   // further losses are found later, one by one
)

// ErrorOf returns the message for an error, or nil. An error that wraps another one keeps the properties of the inner
// error: its class, NotLeader, NotFound, and the results of its methods LostAttempts() []string and Frames() string.
func ErrorOf(err error) *Error {
	if err == nil {
		return nil
	}
	err = FromStatus(err)
	m := &Error{Class: uint32(fault.ClassOf(err)), Message: cut(err.Error(), maxMessage)}
	var notLeader *NotLeader
	var notFound *NotFound
	switch {
	case errors.As(err, &notLeader):
		m.Kind, m.Leader = uint32(kindNotLeader), Text(notLeader.Leader)
	case errors.Is(err, ErrNewMasters):
		m.Kind = uint32(kindNewMasters)
	case errors.Is(err, ErrProtocol):
		m.Kind = uint32(kindProtocol)
	case errors.As(err, &notFound):
		m.Kind, m.Subject = uint32(kindNotFound), Text(notFound.What)
		if m.Class == uint32(fault.Retryable) {
			m.Class = uint32(fault.Permanent)
		}
	}
	var loser interface{ LostAttempts() []string }
	if errors.As(err, &loser) {
		lost := loser.LostAttempts()
		m.Lost = append(m.Lost, lost[:min(len(lost), maxLost)]...)
	}
	var framed interface{ Frames() string }
	if errors.As(err, &framed) {
		m.Frames = cut(framed.Frames(), maxFrames)
	}
	m.OfMachine, m.PlanLost = fault.IsOfMachine(err), errors.Is(err, plan.ErrLost)
	m.Damaged = errors.Is(err, plan.ErrDamaged)
	m.Stop = fault.IsStop(err)
	if resume, ok := errors.AsType[*plan.ResumeError](err); ok {
		m.FirstSubmittedUnixNanos = resume.Submitted
	}
	if busy, ok := errors.AsType[*plan.BusyError](err); ok {
		m.BusyJob, m.SameRun = cut(busy.Job, maxMessage), busy.Same
	}
	if missing, ok := errors.AsType[*plan.MissingInputError](err); ok {
		m.MissingInput = cut(missing.Pattern, maxMessage)
	}
	m.Unfinished = errors.As(err, new(*plan.UnfinishedError))
	return m
}

// cut makes a text valid for a message, with at most limit bytes.
func cut(s string, limit int) string { return truncate.Within(Text(s), limit, " ...") }

// Err returns the error in a message, with the same text and class, or nil. errors.As finds NotLeader and NotFound in
// it. It also finds interfaces with the methods LostAttempts() []string or Frames() string, whose results may be empty.
func (m *Error) Err() error {
	if m == nil {
		return nil
	}
	return m.withCode(m.code())
}

func (m *Error) withCode(code codes.Code) error {
	f := &failure{message: m, code: code}
	switch kind(m.GetKind()) {
	case kindNotLeader:
		f.cause = &NotLeader{Leader: m.GetLeader()}
	case kindNotFound:
		f.cause = &NotFound{What: m.GetSubject()}
	case kindNewMasters:
		f.cause = ErrNewMasters
	case kindProtocol:
		f.cause = ErrProtocol
	default:
		f.cause = causes[code]
	}
	switch {
	case m.GetFirstSubmittedUnixNanos() != 0:
		f.cause = &plan.ResumeError{Submitted: m.GetFirstSubmittedUnixNanos()}
	case m.GetBusyJob() != "":
		f.cause = &plan.BusyError{Job: m.GetBusyJob(), Same: m.GetSameRun()}
	case m.GetUnfinished():
		f.cause = &plan.UnfinishedError{}
	case m.GetMissingInput() != "":
		f.cause = &plan.MissingInputError{Pattern: m.GetMissingInput()}
	}
	var err error = f
	if m.GetStop() {
		err = fault.Stop(err)
	}
	err = fault.WithClass(m.class(), err)
	if m.GetOfMachine() {
		err = fault.OfMachine(err)
	}
	return err
}

// class returns the class. If this version does not know it, the class is Retryable, as for errors without a class.
func (m *Error) class() fault.Class {
	if c := m.GetClass(); c <= uint32(fault.Permanent) {
		return fault.Class(c)
	}
	return fault.Retryable
}

// code returns the gRPC code that suits the error.
func (m *Error) code() codes.Code {
	switch kind(m.GetKind()) {
	case kindNotLeader:
		return codes.FailedPrecondition
	case kindNotFound:
		return codes.NotFound
	}
	switch m.class() {
	case fault.User:
		return codes.InvalidArgument
	case fault.FetchFailed:
		return codes.DataLoss
	case fault.Cancelled:
		return codes.Canceled
	case fault.Fenced:
		return codes.Aborted
	case fault.Permanent:
		return codes.FailedPrecondition
	}
	return codes.Internal
}

// causes maps gRPC's own failures to errors.
var causes = map[codes.Code]error{
	codes.Canceled:         context.Canceled,
	codes.DeadlineExceeded: context.DeadlineExceeded,
	codes.Unavailable:      ErrUnreachable,
}

// failure is an error that another process, or gRPC itself, has reported.
type failure struct {
	message *Error
	code    codes.Code
	cause   error // for errors.Is and errors.As; nil if callers need not distinguish the error
}

func (f *failure) Error() string { return f.message.GetMessage() }

func (f *failure) Unwrap() error { return f.cause }

// GRPCStatus makes package status treat the error as one of gRPC.
func (f *failure) GRPCStatus() *status.Status { return f.message.status(f.code) }

// LostAttempts returns the attempts whose output is lost, if the class is fetch failed.
func (f *failure) LostAttempts() []string { return f.message.GetLost() }

// Frames returns the lines of the job's code that caused a panic.
func (f *failure) Frames() string { return f.message.GetFrames() }

// MaxStackBytes limits the text of an attempt's stack.
const MaxStackBytes = 256 << 10

// StackText makes s valid for Stack.text.
func StackText(s string) string { return cut(s, MaxStackBytes) }
