package xdg

import (
	"strings"
	"testing"
)

func TestDirectories(t *testing.T) {
	for _, test := range []struct {
		variable, own, inHome string
		find                  func() (string, error)
	}{
		{"XDG_CONFIG_HOME", "/own/fletch/a", "/home/ann/.config/fletch/a", func() (string, error) { return Config("a") }},
		{"XDG_STATE_HOME", "/own/fletch/a", "/home/ann/.local/state/fletch/a", func() (string, error) { return State("a") }},
		{"XDG_CACHE_HOME", "/own/fletch", "/home/ann/.cache/fletch", Cache},
	} {
		t.Setenv("HOME", "/home/ann")
		for value, want := range map[string]string{"/own": test.own, "": test.inHome} {
			t.Setenv(test.variable, value)
			if have, err := test.find(); have != want || err != nil {
				t.Errorf("%s=%s: %s, %v, want %s", test.variable, value, have, err, want)
			}
		}
		t.Setenv("HOME", "")
		t.Setenv(test.variable, "")
		if _, err := test.find(); err == nil || !strings.Contains(err.Error(), test.variable) {
			t.Errorf("without a home and %s: %v", test.variable, err)
		}
	}
}
