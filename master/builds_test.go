package master

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/api"
	"fletch/plugins"
)

// TestNeedsAreReadOnce asks for a plugin's needs many times while they are being read, as a new leader does for each
// worker.
func TestNeedsAreReadOnce(t *testing.T) {
	var b builds
	if _, known := b.incompatibility("x", "build", true); known || !b.claim("x") {
		t.Error("the plugin is not read")
	}
	if _, known := b.incompatibility("x", "build", true); !known || b.claim("x") {
		t.Error("the plugin is read again")
	}
	if b.forget(nil); !b.claim("x") {
		t.Error("the plugin is not read again after it was forgotten")
	}
}

// TestPlatforms has workers of two architectures, and a static job for one of them.
func TestPlatforms(t *testing.T) {
	var b builds
	worker := func(arch, version string) *api.Worker {
		const description = `{"build": {"Go": %q, "Settings": {"GOOS": "linux", "GOARCH": %q}}}`
		return &api.Worker{Build: b.learn(fmt.Appendf(nil, description, version, arch))}
	}
	arm, intel, gone := worker("arm64", "go1.26"), worker("amd64", "go1.26"), &api.Worker{}
	got := b.platforms([]*api.Worker{arm, gone, intel, worker("arm64", "go1.27")})
	if want := []string{"linux/amd64", "linux/arm64"}; !slices.Equal(got, want) {
		t.Errorf("the platforms are %q, want %q", got, want)
	}

	manifest, err := (&plugins.Manifest{Static: "linux/arm64", Size: 1000}).Append(nil)
	path := filepath.Join(t.TempDir(), "manifest")
	if err := errors.Join(err, os.WriteFile(path, manifest, 0o600)); err != nil {
		t.Fatal(err)
	}
	b.read("x", path)
	if why, _ := b.incompatibility("x", arm.GetBuild(), false); why != "" {
		t.Errorf("a worker of the job's architecture is excluded: %s", why)
	}
	if why, _ := b.incompatibility("x", intel.GetBuild(), false); !strings.Contains(why, "GOARCH=amd64 and --static") {
		t.Errorf("a worker of another architecture is excluded for the reason %q", why)
	}
}
