package plugins

import "testing"

func TestReadPlatform(t *testing.T) {
	plugin, _, _ := fitting(t)
	if platform, err := ReadPlatform(write(t, plugin)); err != nil || platform != ThisPlatform {
		t.Errorf("the platform is %q: %v", platform, err)
	}
	if _, err := ReadPlatform(write(t, []byte("no plugin"))); err == nil {
		t.Error("a text has a platform")
	}
}

func TestBuildID(t *testing.T) {
	if id := BuildID(); len(id) != 12 {
		t.Errorf("the build is %q", id)
	}
}
