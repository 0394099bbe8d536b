package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/cmd/fletch/internal/doctor"
	"fletch/internal/base/auth/trust"
)

// TestDoctorOnWorker has the settings of a worker's pod.
func TestDoctorOnWorker(t *testing.T) {
	s := clientSettings{masters: []string{"127.0.0.1:0"}, secret: t.TempDir() + "/secret"}
	secret, _ := trust.New()
	credential, err := secret.ForWorkers()
	if err = errors.Join(err, trust.Create(s.secret, credential)); err != nil {
		t.Fatal(err)
	}
	if level, text := s.diagnose(t.Context()); level != doctor.Warn {
		t.Errorf("%s: %s", level, text)
	}
}

// TestSyncCredential adds a key after nine seconds, and fails one write. It compares the times of the writes, and their numbers of keys.
func TestSyncCredential(t *testing.T) {
	for failing, want := range map[int]string{1: "[0s:1] outage", 2: "[0s:1 10s:2 15s:2 1m15s:2] <nil>"} {
		synctest.Test(t, func(t *testing.T) {
			path := t.TempDir() + "/secret"
			secret, _ := trust.New()
			rotated, _, err := secret.Rotated()
			if err = errors.Join(err, trust.Create(path, secret)); err != nil {
				t.Fatal(err)
			}
			defer time.AfterFunc(9*time.Second, func() { trust.Replace(path, rotated) }).Stop()
			ctx, cancel := context.WithTimeout(t.Context(), 99*time.Second)
			defer cancel()
			start := time.Now()
			var writes []string
			err = syncCredential(ctx, slog.New(slog.DiscardHandler), path, func(text string) error {
				if writes = append(writes, fmt.Sprintf("%v:%d", time.Since(start), strings.Count(text, "fletch-worker-1-"))); len(writes) == failing {
					return errors.New("outage")
				}
				return nil
			})
			if got := fmt.Sprint(writes, err); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		})
	}
}
