package terminal_test

import (
	"encoding/json"
	"strings"
	"testing"

	"fletch/internal/base/text/terminal"
)

const steering = "a\x1b[2J\u009b\u202e\n\tß"

func TestTexts(t *testing.T) {
	if got := terminal.Line(steering); got != "a?[2J????ß" {
		t.Errorf("a line: %q", got)
	}
	if got := terminal.Lines(steering); got != "a?[2J??\n\tß" {
		t.Errorf("lines: %q", got)
	}
}

func TestJSON(t *testing.T) {
	var out strings.Builder
	if err := json.NewEncoder(terminal.JSON(&out)).Encode(steering); err != nil {
		t.Fatal(err)
	}
	var back string
	if err := json.Unmarshal([]byte(out.String()), &back); err != nil || back != steering || terminal.Lines(out.String()) != out.String() {
		t.Errorf("%q was written as %q: %v", steering, out.String(), err)
	}
}
