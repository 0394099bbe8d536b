package host

import (
	"strings"
	"testing"
)

// TestMistakes has command lines that no fletch of this version writes.
func TestMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"":                        "the executor's command is missing",
		"dance":                   `no command "dance": it is from another version of fletch`,
		"describe job.so":         "want FILE -- ARGUMENTS",
		"describe --sum x job --": "flag provided but not defined: -sum",
		"run job.so -v":           "want FILE -- ARGUMENTS",
	} {
		if err := Main(t.Context(), strings.Fields(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", line, err, want)
		}
	}
}
