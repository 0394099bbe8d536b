package build

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/cluster/plugins"
)

// TestOnlyCarriedPackagesAreShared has a job that imports packages whose paths only look like those that the program shares. A manifest that
// named them would fit no program.
func TestOnlyCarriedPackagesAreShared(t *testing.T) {
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOPROXY", "off")
	b, err := prepared(t, files(t, map[string]string{
		"go.mod":     "module fletch/jobs\n\ngo 1.27\n\nrequire fletch v0.0.0\nreplace fletch => " + root + "\n",
		"main.go":    job,
		"imports.go": "package main\n\nimport (\n\t_ \"fletch/fault\"\n\t_ \"fletch/jobs/lib\"\n\t_ \"fletch/test/mockapi\"\n)\n",
		"lib/lib.go": "package lib\n",
	}))
	if err != nil {
		t.Fatal(err)
	}
	for name, hash := range b.linked.shared {
		if plugins.Shared()[name] != hash {
			t.Errorf("the manifest names %s, which the program does not have", name)
		}
	}
	if b.linked.shared["fletch/fault"] == "" || !b.linked.unshared {
		t.Errorf("the job links %+v", b.linked)
	}
}

func TestBlame(t *testing.T) {
	l := &linked{
		modules: map[string]string{"example.com/fast/v4": "v4.1.0", "example.com/job": ""},
		owners:  map[string]string{"example.com/fast/v4/a": "example.com/fast/v4", "example.com/fast/v4/b": "example.com/fast/v4", "example.com/job": "example.com/job"},
	}
	for messages, want := range map[string]string{
		"# example.com/fast/v4/a\nasm: f.s:9: when dynamic linking, R15 is clobbered\n# example.com/fast/v4/b\nasm: failed": "The module example.com/fast/v4 v4.1.0 has assembly code",
		"build the program: # example.com/fast/v4/b\nb.go:3: undefined: x":                                                  "v4.1.0 can't be compiled. Try another version in the job's directory: go get example.com/fast/v4@latest",
		"# example.com/job\n./main.go:3: undefined: x":                                                                      "",
	} {
		added := strings.TrimPrefix(l.blame(errors.New(messages)).Error(), messages)
		if !strings.Contains(added, want) || strings.Count(added, "The module") != min(len(want), 1) {
			t.Errorf("to %q it adds %q, want %q", messages, added, want)
		}
	}
}
