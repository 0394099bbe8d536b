package retry

import (
	"context"
	"errors"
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
				return Transient(errBusy, 20*time.Second)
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
