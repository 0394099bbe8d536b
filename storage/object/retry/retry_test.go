package retry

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
)

var errBusy = errors.New("busy")

func TestDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin, tries := time.Now(), 0
		err := Do(t.Context(), "s3://bucket", func(context.Context) error {
			tries++
			return Transient(errBusy, 0)
		})
		if took := time.Since(begin); !errors.Is(err, errBusy) || took < MaxElapsed-2*longestPause || took > MaxElapsed || tries < 10 || tries > 30 {
			t.Errorf("%d tries in %s: %v", tries, took, err)
		}
	})
}

func TestDoWaitsAsLongAsTheStoreAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin, tries := time.Now(), 0
		err := Do(t.Context(), "s3://bucket", func(context.Context) error {
			if tries++; tries == 1 {
				return Transient(errBusy, After(http.Header{"Retry-After": {"20"}}))
			}
			return nil
		})
		if took := time.Since(begin); err != nil || took != 20*time.Second {
			t.Errorf("%v after %s", err, took)
		}
	})
}

func TestDoEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	tries := 0
	err := Do(ctx, "s3://bucket", func(context.Context) error {
		tries++
		cancel()
		return Transient(errBusy, 0)
	})
	if !errors.Is(err, context.Canceled) || tries != 1 {
		t.Errorf("cancelled: %v after %d tries", err, tries)
	}
	if err := Do(t.Context(), "s3://bucket", func(context.Context) error { tries++; return errBusy }); err != errBusy || tries != 2 {
		t.Errorf("an error that stays: %v after %d tries", err, tries-1)
	}
}

// TestFirstContact tries to reach a host that has never answered.
func TestFirstContact(t *testing.T) {
	for err, most := range map[error]time.Duration{
		syscall.ECONNREFUSED: maxElapsedUnreached, &net.DNSError{IsNotFound: true}: 0, http.ErrSchemeMismatch: 0, tls.RecordHeaderError{Msg: "no TLS"}: 0,
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			got := Do(t.Context(), "s3://bucket", func(context.Context) error {
				return Connection(fmt.Errorf("can't reach it: %w", NeverReached(t.Context(), err)))
			})
			if took := time.Since(begin); !errors.Is(got, err) || took > most || took < most/4 {
				t.Errorf("%v after %s", got, took)
			}
		})
	}
}
