package stored

import (
	"context"
	"errors"
	"log"
	"net/http/httptest"
	"net/url"
	"os"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/internal/base/files/object"
	"fletch/local"
)

// jobVariable makes the test binary the program of one of the jobs.
const jobVariable = "STORED_JOB"

var jobs = map[string]func(args []string) (*engine.Job, error){
	"daily":        declareCopy("daily"),
	"second":       declareCopy("second"),
	"dying":        declareDying,
	"replace":      declareReplace,
	"checkpointed": declareCheckpointed,
	"times":        declareTimes,
	"calls":        declareCalls,
}

func TestMain(m *testing.M) {
	object.Register("store", func(context.Context, string, url.Values) (object.Client, error) { return &bucket{}, nil })
	if name := os.Getenv(jobVariable); name != "" {
		local.Main(jobs[name])
	}

	// As a proxy, the server answers for catalogURL whatever its own port is.
	server := httptest.NewServer(&catalog{})
	err := errors.Join(
		os.Setenv("HTTP_PROXY", server.URL), os.Unsetenv("http_proxy"),
		os.Unsetenv("NO_PROXY"), os.Unsetenv("no_proxy"),
	)
	if err != nil {
		log.Fatal(err)
	}
	code := m.Run()
	server.Close()
	if err := goleak.Find(); code == 0 && err != nil {
		log.Fatal(err)
	}
	os.Exit(code)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
