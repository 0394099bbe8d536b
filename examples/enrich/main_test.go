package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/examples/internal/exampletest"
	"fletch/local"
	"fletch/test/mockapi"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestEscapesLines(t *testing.T) {
	service, input := mockapi.Start(t), filepath.Join(t.TempDir(), "lines")
	if err := os.WriteFile(input, []byte("a b&id=c#d\n{}\n\nä+%\n{}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := exampletest.Run(t, Job, local.Config{}, "--input", input, "--url", service.URL).Text("out")
	want := `{"line":"a b&id=c#d","body":"item a b&id=c#d"}
{"line":"{}","body":"item {}"}
{"line":"","body":"item "}
{"line":"ä+%","body":"item ä+%"}
{"line":"{}","body":"item {}"}
`
	if got != want || len(service.Calls()) != 4 {
		t.Errorf("after %d calls:\n%s\nwant:\n%s", len(service.Calls()), got, want)
	}
}

func TestSecondRunCallsForFailures(t *testing.T) {
	service, failed := mockapi.Start(t), filepath.Join(t.TempDir(), "failed")
	input, want := mockapi.Input(t, 300)
	args := []string{"--input", input, "--url", service.URL, "--saved", t.TempDir(), "--concurrency", "20", "--rate", "5000"}
	service.SetStatus(func(n int, id string) int {
		switch {
		case id == "7":
			return http.StatusNotFound
		case n == 10:
			return http.StatusServiceUnavailable
		}
		return http.StatusOK
	})
	exampletest.Run(t, Job, local.Config{}, append(args, "--failed", failed)...)
	parts, _ := filepath.Glob(failed + "/part-*")
	if text, err := os.ReadFile(parts[0]); err != nil || !strings.Contains(string(text), "HTTP 404 Not Found: item 7") {
		t.Errorf("the failures are %s, %v", text, err)
	}
	service.SetStatus(nil)
	before := len(service.Calls())
	if got := exampletest.Run(t, Job, local.Config{}, args...).Text("out"); got != want || len(service.Calls()) != before+1 {
		t.Errorf("after %d more calls the output is:\n%s", len(service.Calls())-before, got)
	}
}

func TestWrongURL(t *testing.T) {
	for _, url := range []string{"", "localhost/{}", "http://localhost/item"} {
		if _, err := Job([]string{"--url", url}); err == nil || !strings.Contains(err.Error(), "--url takes") {
			t.Errorf("%q: %v", url, err)
		}
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
