package spelling

import (
	"flag"
	"io"
	"slices"
	"testing"
)

func TestStrays(t *testing.T) {
	known := []string{"FLETCH_MEMORY", "FLETCH_TMP"}
	environ := []string{"FLETCH_MEMROY=1", "FLETCH_TMP=/x", "FLETCH_COLOUR=red", "FLETCH_MEMRY=", "FLETCH_SERVICE_PORT=1", "MEMROY=1"}
	if have, want := Strays(environ, known), []Stray{{"FLETCH_MEMROY", "FLETCH_MEMORY"}}; !slices.Equal(have, want) {
		t.Errorf("%v, want %v", have, want)
	}
}

func TestSimilar(t *testing.T) {
	known := []string{"--memory", "--json", "--input"}
	for name, want := range map[string]string{"--memroy": "--memory", "--jsno": "--json", "--inptu": "--input", "--quiet": "", "--json": "--json"} {
		if have := Similar(name, known); have != want {
			t.Errorf("%s: %q, want %q", name, have, want)
		}
	}
}

func TestUnknownFlag(t *testing.T) {
	flags := flag.NewFlagSet("job", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.Int("n", 0, "")
	for arg, want := range map[string]string{"--memory": "memory", "-n=x": ""} {
		if have := UnknownFlag(flags.Parse([]string{arg})); have != want {
			t.Errorf("%s: %q, want %q", arg, have, want)
		}
	}
}
