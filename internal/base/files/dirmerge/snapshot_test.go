package dirmerge

import (
	"path/filepath"
	"testing"
)

func FuzzParseSnapshot(f *testing.F) {
	f.Add("0 0 day=1/\x0017 -5 day=1/a b\x00")
	f.Add("17 5 ../a\x00")
	f.Fuzz(func(t *testing.T, text string) {
		s, _ := parseSnapshot(text)
		for name := range s {
			if !filepath.IsLocal(name) {
				t.Errorf("%q is outside the output", name)
			}
		}
	})
}
