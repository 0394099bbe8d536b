package master

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/cluster/plugins"
)

// TestPlatformIsReadOnce asks for a plugin's platform while it is being read, as a new leader does for each worker.
func TestPlatformIsReadOnce(t *testing.T) {
	var p platforms
	if _, claimed := p.of("x"); claimed || !p.claim("x") {
		t.Error("the plugin is not read")
	}
	if _, claimed := p.of("x"); !claimed || p.claim("x") {
		t.Error("the plugin is read again")
	}
	if p.forget(nil); !p.claim("x") {
		t.Error("the plugin is not read again after it was forgotten")
	}
}

func TestPlatformOfStaticJob(t *testing.T) {
	manifest, err := (&plugins.Manifest{Static: "linux/arm64", Size: 1000}).Append(nil)
	path := filepath.Join(t.TempDir(), "manifest")
	if err := errors.Join(err, os.WriteFile(path, manifest, 0o600)); err != nil {
		t.Fatal(err)
	}
	var p platforms
	p.read("x", path)
	if platform, _ := p.of("x"); platform != "linux/arm64" {
		t.Errorf("the platform is %q", platform)
	}
}
