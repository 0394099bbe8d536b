package servers

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"fletch/test/loopback"
)

// GCS starts fake-gcs-server, an emulator of Google Cloud Storage, and returns the name of an empty bucket in it. Until the test ends, the
// environment (STORAGE_EMULATOR_HOST) leads to it, and forbids looking for credentials on a metadata server. The emulator lacks the
// multipart uploads of the XML API, so a small proxy adds them.
func GCS(t testing.TB) string {
	t.Helper()
	emulator := startGCS(t)
	front := httptest.NewServer(&gcsUploads{store: emulator, next: httputil.NewSingleHostReverseProxy(emulator), begun: map[string]*gcsUpload{}})
	t.Cleanup(front.Close)
	t.Setenv("STORAGE_EMULATOR_HOST", front.URL)
	t.Setenv("NO_GCE_CHECK", "true")
	const bucket = "tests"
	answer, err := http.Post(front.URL+"/storage/v1/b", "application/json", strings.NewReader(`{"name":"`+bucket+`"}`)) //nolint:noctx // it is on this machine
	if err != nil {
		t.Fatalf("make a bucket in fake-gcs-server: %v", err)
	}
	if err := answer.Body.Close(); err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("make a bucket in fake-gcs-server: %s, %v", answer.Status, err)
	}
	return "gs://" + bucket
}

// startGCS starts the emulator and returns its address.
func startGCS(t testing.TB) *url.URL {
	t.Helper()
	u := &url.URL{Scheme: "http", Host: loopback.Address()}
	//nolint:noctx // it ends with the test
	server := exec.Command(tool(t, "fake-gcs-server"), "-scheme=http", "-host="+u.Hostname(), "-port="+u.Port(), "-backend=memory", "-log-level=error")
	server.Env = []string{"HOME=" + t.TempDir()} // it reads many variables
	start(t, server, u.Host)
	return u
}
