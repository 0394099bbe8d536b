package catalogcreds

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

var errRefused = errors.New("refused")

// use returns the token with which a store has accepted a request. It refuses one token.
func use(ctx context.Context, key, object, refused string) (token string, err error) {
	err = Use(ctx, key, object, func(ctx context.Context) error {
		if token = In(ctx).Token; token == refused {
			return errRefused
		}
		return nil
	}, func(err error) bool { return err == errRefused })
	return token, err
}

// numbered vends the tokens 1, 2 and so on.
func numbered(life time.Duration) Fetch {
	n := 0
	return func(context.Context) ([]*Credentials, error) {
		n++
		return []*Credentials{{Token: strconv.Itoa(n), Expires: time.Now().Add(life)}}, nil
	}
}

func TestRenewsBeforeExpiry(t *testing.T) {
	for life, due := range map[time.Duration]time.Duration{time.Hour: 55 * time.Minute, 2 * time.Minute: time.Minute, -time.Hour: minAge} {
		synctest.Test(t, func(t *testing.T) {
			Register("key", numbered(life))
			got := ""
			for _, later := range []time.Duration{0, due - 1, 1, 1} {
				<-time.After(later)
				token, _ := use(t.Context(), "key", "", "")
				got += token
			}
			if got != "1122" {
				t.Errorf("with a life of %v, the tokens are %s", life, got)
			}
		})
	}
}

func TestEarlyRenewalMayFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := errors.New("the catalog is down")
		Register("key", func(context.Context) ([]*Credentials, error) { return nil, down }, &Credentials{Token: "1", Expires: time.Now().Add(time.Hour)})
		<-time.After(time.Hour - margin)
		if token, err := use(t.Context(), "key", "", ""); token != "1" || err != nil {
			t.Errorf("got the token %q, %v", token, err)
		}
		if _, err := use(t.Context(), "key", "", "1"); !errors.Is(err, down) {
			t.Errorf("after a refusal: %v", err)
		}
	})
}

func TestManyRefusalsRenewOnce(t *testing.T) {
	Register("key", numbered(time.Hour))
	var sent, done sync.WaitGroup
	sent.Add(20)
	for range 20 {
		done.Go(func() {
			token := ""
			err := Use(t.Context(), "key", "", func(ctx context.Context) error {
				if token = In(ctx).Token; token != "1" {
					return nil
				}
				sent.Done()
				sent.Wait()
				return errRefused
			}, func(error) bool { return true })
			if err != nil || token != "2" {
				t.Errorf("token %s, %v", token, err)
			}
		})
	}
	done.Wait()
}

func TestLongestPrefix(t *testing.T) {
	Register("key", nil, &Credentials{Prefix: "s3://", Token: "first"}, &Credentials{Prefix: "s3://b/t/data", Token: "data"},
		&Credentials{Prefix: "s3://b/t", Token: "table"}, &Credentials{Prefix: "s3://", Token: "second"})
	for object, want := range map[string]string{"s3://b/t/data/1": "data", "s3://b/t/metadata/1": "table", "s3://c/t": "first"} {
		if got, err := use(t.Context(), "key", object, ""); got != want {
			t.Errorf("%s: %q, %v; want %q", object, got, err, want)
		}
	}
}

func TestFailures(t *testing.T) {
	_, err := use(t.Context(), "unknown", "", "")
	faulttest.Want(t, err, fault.Permanent, "no table of this job")

	Register("key", func(context.Context) ([]*Credentials, error) { return []*Credentials{{Token: "same"}}, nil })
	_, err = use(t.Context(), "key", "", "same")
	faulttest.Want(t, err, fault.User, "vending=false")
}

// TestCancelledFetch sees that a task neither has to wait for the fetch of another, nor fails with it.
func TestCancelledFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		Register("key", func(ctx context.Context) ([]*Credentials, error) {
			if _, ok := ctx.Deadline(); ok {
				<-ctx.Done()
			}
			return []*Credentials{{Token: "good"}}, ctx.Err()
		})
		for _, limit := range []time.Duration{time.Hour, time.Second} {
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				begin := time.Now()
				if _, err := use(ctx, "key", "", ""); err == nil || time.Since(begin) != limit {
					t.Errorf("after %v of %v: %v", time.Since(begin), limit, err)
				}
			}()
			synctest.Wait()
		}
		if token, err := use(t.Context(), "key", "", ""); token != "good" {
			t.Error(err)
		}
	})
}
