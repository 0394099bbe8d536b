package master

import "testing"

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
