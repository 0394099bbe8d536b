package s3

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	inherit "fletch/internal/base/auth/storecreds"
)

// TestOwnCredentials lets the SDK find the credentials of a job on a worker that has keys, a session token and profiles.
func TestOwnCredentials(t *testing.T) {
	dir := t.TempDir()
	workers, jobs := filepath.Join(dir, "worker"), filepath.Join(dir, "job")
	for path, text := range map[string]string{
		workers: "[default]\naws_access_key_id=machine\naws_secret_access_key=s\n[team]\naws_access_key_id=team\naws_secret_access_key=s\n",
		jobs:    "[default]\naws_access_key_id=shipped\naws_secret_access_key=s\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		job []string
		key string // empty: no request is sent
	}{
		"keys":       {[]string{"AWS_ACCESS_KEY_ID=own", "AWS_SECRET_ACCESS_KEY=s"}, "own"},
		"profile":    {[]string{"AWS_PROFILE=team"}, "team"},
		"file":       {[]string{"AWS_SHARED_CREDENTIALS_FILE=" + jobs}, "shipped"},
		"half a key": {[]string{"AWS_ACCESS_KEY_ID=own"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			environment(t)
			t.Setenv("AWS_SHARED_CREDENTIALS_FILE", workers)
			merged := append(inherit.Inherited(os.Environ(), c.job), c.job...)
			for _, variable := range os.Environ() {
				if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") && name != "AWS_EC2_METADATA_DISABLED" {
					t.Setenv(name, "")
				}
			}
			for _, variable := range merged {
				if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
					t.Setenv(name, value)
				}
			}
			var key, session string
			_, err := asked(t, nil, func(r *http.Request) (*http.Response, error) {
				_, key, _ = strings.Cut(r.Header.Get("Authorization"), "Credential=")
				key, _, _ = strings.Cut(key, "/")
				session = r.Header.Get("X-Amz-Security-Token")
				return answer(http.StatusOK, ""), nil
			}).Stat(t.Context(), "x")
			if key != c.key || session != "" || (err != nil) != (c.key == "") {
				t.Errorf("sent the key %q and the session token %q, want %q alone: %v", key, session, c.key, err)
			}
		})
	}
}
