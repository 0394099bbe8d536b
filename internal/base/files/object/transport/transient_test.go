package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/object/retry"
)

func TestRetryAfter(t *testing.T) {
	if pause := RetryAfter(http.Header{"Retry-After": {"20"}}); pause != 20*time.Second {
		t.Errorf("the pause is %s, want 20s", pause)
	}
}

// TestFirstContact tries to reach a host that has never answered.
func TestFirstContact(t *testing.T) {
	for err, most := range map[error]time.Duration{
		syscall.ECONNREFUSED:                 20 * time.Second,
		&net.DNSError{IsNotFound: true}:      0,
		http.ErrSchemeMismatch:               0,
		tls.RecordHeaderError{Msg: "no TLS"}: 0,
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			got := retry.Do(t.Context(), "s3://bucket", func(context.Context) error {
				return Connection(fmt.Errorf("can't reach it: %w", retry.NeverReached(t.Context(), err)))
			})
			if took := time.Since(begin); !errors.Is(got, err) || took > most || took < most/4 {
				t.Errorf("%v after %s", got, took)
			}
		})
	}
}
