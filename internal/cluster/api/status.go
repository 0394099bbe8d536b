package api

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"fletch/fault"
)

// Status returns an error as a gRPC server sends it: with its Error as a detail. Servers with ServerOptions apply it to
// the errors of their handlers.
func Status(err error) error {
	if err == nil {
		return nil
	}
	m := ErrorOf(err)
	code := m.code()
	if errors.Is(err, context.DeadlineExceeded) && m.class() == fault.Retryable {
		code = codes.DeadlineExceeded
	}
	return m.status(code).Err()
}

func (m *Error) status(code codes.Code) *status.Status {
	s, err := status.New(code, cut(m.GetMessage(), maxStatusText)).WithDetails(m)
	if err != nil { // it can't be encoded, which only a field that was set without Text can cause
		return status.New(codes.Internal, cut(m.GetMessage(), maxStatusText))
	}
	return s
}

// maxStatusText limits the text of a status in bytes. Tools that can't read details show it.
const maxStatusText = 1 << 10

// FromStatus converts the error of a gRPC call back into the server's error. Failures of gRPC itself get a class and a
// text that says what to do. It returns all other errors, including io.EOF, unchanged. Clients with DialOptions apply
// it.
func FromStatus(err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*failure](err); ok {
		return err
	}
	var of interface{ GRPCStatus() *status.Status }
	if !errors.As(err, &of) || of.GRPCStatus() == nil {
		return err
	}
	s := of.GRPCStatus()
	for _, detail := range s.Details() {
		if m, ok := detail.(*Error); ok {
			return m.withCode(s.Code())
		}
	}
	return failureOf(s)
}

// answerOfHTTP1 is part of the message from package http2 if the other side has answered in HTTP/1.
const answerOfHTTP1 = "looked like an HTTP/1.1 header"

// failureOf converts an error of gRPC itself, or of a server that sends no details.
func failureOf(s *status.Status) error {
	m := &Error{Class: uint32(fault.Retryable)}
	text := s.Message()
	switch s.Code() {
	case codes.Unavailable:
		m.Message = "no answer: " + text
		if strings.Contains(text, answerOfHTTP1) {
			m.Message = "this is not the address of a master: it answers in HTTP/1, as workers do"
		}
	case codes.DeadlineExceeded:
		m.Message = "no answer in time: " + text
	case codes.Canceled:
		m.Class, m.Message = uint32(fault.Cancelled), "the call was cancelled: "+text
	case codes.ResourceExhausted:
		m.Class = uint32(fault.Permanent)
		m.Message = fmt.Sprintf("the message is too large, or there are too many: %s (the limit for a message is %d MiB)", text, MaxMessageBytes>>20)
	case codes.Unimplemented:
		m.Class = uint32(fault.Permanent)
		m.Message = "the other side does not know this call: it is not fletch, or fletch of another version: " + text
	default:
		m.Message = fmt.Sprintf("call failed (%s): %s", s.Code(), text)
	}
	return m.withCode(s.Code())
}
