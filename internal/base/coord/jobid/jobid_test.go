package jobid

import (
	"regexp"
	"testing"
)

func TestNew(t *testing.T) {
	for name, want := range map[string]string{
		"wordcount":  `^wordcount-[0-9a-f]{10}$`,
		"WordCount":  `^wordcount-[0-9a-f]{10}$`,
		"Über_1 /..": `^ber-1-[0-9a-f]{10}$`,
		"":           `^[0-9a-f]{10}$`,
		"日本":         `^[0-9a-f]{10}$`,
	} {
		if id := New(name); !regexp.MustCompile(want).MatchString(id) || id == New(name) {
			t.Errorf("%q: %s", name, id)
		}
	}
}
