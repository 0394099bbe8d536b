package transport

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"

	"fletch/internal/base/diag/outage"
)

// answerOf describes the error of a connection. It never uses the error's text, which may quote a signed URL or the password of a proxy.
func answerOf(err error) string {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "its host name does not resolve"
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		return outage.NoAnswer
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno.Error()
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "connection closed"
	}
	return "connection failed"
}

// FileSize returns the size of the file of which an answer has all or a range, or -1.
func FileSize(answer *http.Response) int64 {
	if answer.StatusCode != http.StatusPartialContent && answer.StatusCode != http.StatusRequestedRangeNotSatisfiable {
		return answer.ContentLength
	}
	_, total, _ := strings.Cut(answer.Header.Get("Content-Range"), "/")
	if size, err := strconv.ParseInt(total, 10, 64); err == nil && size >= 0 {
		return size
	}
	return -1
}
