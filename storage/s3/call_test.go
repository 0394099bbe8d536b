package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
)

// TestOutage writes an object while the store fails in different ways for a minute.
func TestOutage(t *testing.T) {
	environment(t)
	cut := func() (*http.Response, error) {
		a := answer(200, "", "ETag", `"1"`)
		a.Body = io.NopCloser(io.MultiReader(strings.NewReader("<ListBucketResult><Contents>"), failing{}))
		return a, nil
	}
	for name, failure := range map[string]func() (*http.Response, error){
		"throttled":   func() (*http.Response, error) { return refusal(503, "SlowDown", "slow down"), nil },
		"too many":    func() (*http.Response, error) { return answer(429, ""), nil },
		"broken":      func() (*http.Response, error) { return refusal(500, "InternalError", "try again"), nil },
		"gone":        func() (*http.Response, error) { return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED} },
		"conflicting": func() (*http.Response, error) { return refusal(409, "ConditionalRequestConflict", "try again"), nil },
		"cut":         cut,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, requests := time.Now(), 0
				c := asked(t, nil, func(*http.Request) (*http.Response, error) {
					if requests++; time.Since(began) < time.Minute {
						return failure()
					}
					return answer(200, "<ListBucketResult></ListBucketResult>"), nil
				})
				if err := list(t, c); err != nil {
					t.Error(err)
				}
				if requests > 15 || time.Since(began) > 100*time.Second {
					t.Errorf("%d requests in %v", requests, time.Since(began))
				}
			})
		})
	}
}

// failing is the rest of a body whose connection is cut.
type failing struct{}

func (failing) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// TestDirectoryConflict repeats a write whose directory was removed, but soon reports a key that is a directory.
func TestDirectoryConflict(t *testing.T) {
	environment(t)
	synctest.Test(t, func(t *testing.T) {
		refusals := 0
		c := asked(t, nil, func(*http.Request) (*http.Response, error) {
			if refusals--; refusals >= 0 {
				return refusal(409, directoryConflict, "Existing Object is a directory."), nil
			}
			return answer(200, "", "ETag", `"1"`), nil
		})
		refusals = 2
		must(t, write(t, c))

		refusals = 1000
		began := time.Now()
		err := write(t, c)
		if err == nil || !strings.Contains(err.Error(), "is a directory") || retry.IsTransient(err) {
			t.Errorf("got %v, want the store's refusal", err)
		}
		if waited := time.Since(began); waited > 10*time.Second {
			t.Errorf("the refusal took %v", waited)
		}
	})
}

// TestUnreachable sees that an endpoint which never answers is reported soon.
func TestUnreachable(t *testing.T) {
	environment(t)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := read(t, asked(t, url.Values{"endpoint": {"http://127.0.0.1:1"}}, func(r *http.Request) (*http.Response, error) {
			return nil, retry.NeverReached(r.Context(), &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED})
		}))
		if err == nil || !strings.Contains(err.Error(), "can't reach the store at http://127.0.0.1:1: check the endpoint") || !errors.Is(err, syscall.ECONNREFUSED) {
			t.Error(err)
		}
		if !retry.IsTransient(err) {
			t.Error("a commit would take the error for a refusal")
		}
		if fault.ClassOf(err) != fault.Retryable || time.Since(began) > 20*time.Second {
			t.Errorf("class %v after %v", fault.ClassOf(err), time.Since(began))
		}
	})
}

// TestRegion sees that a client finds the region of its bucket with the first answer, and that all later requests go there.
func TestRegion(t *testing.T) {
	environment(t)
	for name, wrong := range map[string]func() *http.Response{
		"header": func() *http.Response { return answer(301, "", regionHeader, "eu-west-1") },
		"text": func() *http.Response {
			return answer(400, "<Error><Code>AuthorizationHeaderMalformed</Code><Message>no</Message><Region>eu-west-1</Region></Error>")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hosts []string
				c := asked(t, nil, func(r *http.Request) (*http.Response, error) {
					hosts = append(hosts, r.URL.Host)
					if !strings.Contains(r.Header.Get("Authorization"), "/eu-west-1/s3/") {
						return wrong(), nil
					}
					return answer(200, "", "ETag", `"1"`), nil
				})
				for range 2 {
					if err := write(t, c); err != nil {
						t.Error(err)
					}
				}
				if want := "[bucket.s3.us-east-1.amazonaws.com bucket.s3.eu-west-1.amazonaws.com bucket.s3.eu-west-1.amazonaws.com]"; fmt.Sprint(hosts) != want {
					t.Errorf("requests to %v, want %s", hosts, want)
				}
			})
		})
	}
}

// TestClock sees that a clock which is off by an hour does no harm, whatever is asked first.
func TestClock(t *testing.T) {
	environment(t)
	for name, call := range map[string]func(*testing.T, *client) error{"read": read, "stat": stat, "write": write} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := asked(t, nil, func(r *http.Request) (*http.Response, error) {
					now := time.Now().Add(time.Hour).UTC()
					date := []string{"Date", now.Format(http.TimeFormat), "ETag", `"1"`}
					signed, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
					if err != nil || now.Sub(signed).Abs() < time.Minute {
						return answer(200, "", date...), err
					}
					a := refusal(403, "RequestTimeTooSkewed", "your clock is off", date...)
					if r.Method == http.MethodHead {
						a.Body = http.NoBody
					}
					return a, nil
				})
				if err := call(t, c); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// TestLogin sees that a process notices new credentials in the user's file once the store refuses the old ones.
func TestLogin(t *testing.T) {
	environment(t)
	file := filepath.Join(t.TempDir(), "credentials")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	login := func(key string) {
		text := fmt.Sprintf("[work]\naws_access_key_id = %s\naws_secret_access_key = x\naws_session_token = y\n", key)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	login("OLD")
	synctest.Test(t, func(t *testing.T) {
		good := "OLD"
		c := asked(t, url.Values{"profile": {"work"}}, func(r *http.Request) (*http.Response, error) {
			if !strings.Contains(r.Header.Get("Authorization"), "Credential="+good+"/") {
				return refusal(400, "ExpiredToken", "expired"), nil
			}
			return answer(200, "", "ETag", `"1"`), nil
		})
		if err := write(t, c); err != nil {
			t.Error(err)
		}
		good = "NEW"
		login(good)
		if err := write(t, c); err != nil {
			t.Error(err)
		}
	})
}

// TestCancel sees that the end of a job ends the wait for a store.
func TestCancel(t *testing.T) {
	environment(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(5*time.Second, cancel)
		c := asked(t, nil, func(*http.Request) (*http.Response, error) { return answer(503, ""), nil })
		_, err := c.Put(ctx, "x", nil, object.Condition{})
		if fault.ClassOf(err) != fault.Cancelled {
			t.Error(err)
		}
	})
}
