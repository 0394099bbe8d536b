package source

import (
	"errors"
	"strings"
	"testing"
)

// TestFailed has what the go tool says, and what the user reads. A module without Fletch's sources gets advice.
func TestFailed(t *testing.T) {
	const advice = "run fletch vendor"
	for message, want := range map[string]string{
		"./main.go:7:2: undefined: x": "jobs/mine can't be built\n\njobs/mine/main.go:7:2: undefined: x",
		"main.go:12:2: fletch@v0.0.0: replacement directory ./third_party/fletch does not exist":                                                               advice,
		"main.go:12:2: fletch@v0.0.0 (replaced by /home/ann/fletch): reading /home/ann/fletch/go.mod: open /home/ann/fletch/go.mod: no such file or directory": advice,
		"main.go:12:2: package fletch/engine is not in std (/usr/local/go/src/fletch/engine)":                                                                  advice,
	} {
		p := &Package{Name: "./jobs/mine", WorkDir: "./jobs/mine"}
		if err := p.Failed(errors.New(message)); !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), advice) != (want == advice) {
			t.Errorf("%q becomes %q, want %q", message, err, want)
		}
	}
}
