package transport

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strconv"
	"time"

	"fletch/internal/base/files/object/retry"
)

// IsTransientStatus reports whether a request that failed with an HTTP status is worth retrying.
func IsTransientStatus(code int) bool {
	switch code {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

// RetryAfter returns the pause in a response's Retry-After header, or 0.
func RetryAfter(header http.Header) time.Duration {
	seconds, err := strconv.Atoi(header.Get("Retry-After"))
	if err != nil || seconds < 0 || seconds > int(retry.MaxElapsed/time.Second) {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// Connection marks the error of a request without a complete response as Transient. The exceptions are an untrusted certificate and a wrong
// endpoint: a host that has never answered and does not resolve, or one that does not speak TLS.
func Connection(err error) error {
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok || errors.Is(err, http.ErrSchemeMismatch) {
		return err
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound && retry.IsNeverReached(err) {
		return err
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return err
	}
	return retry.Transient(err, 0)
}
