package build

import (
	"slices"
	"strings"
	"testing"

	"fletch/internal/cluster/plugins"
)

// TestSameSettings checks which settings give a job its own program, which takes longer to build and to upload.
func TestSameSettings(t *testing.T) {
	useProxy(t)
	this := &plugins.Build{Modules: map[string]string{"example.com/lib": "v1.0.0"}}
	tests := []struct {
		variable, script string
		same             bool
		linker           string
	}{
		{variable: "GOFLAGS=-tags=unused -trimpath '-gcflags=all=-N -l' -gcflags=-dwarf=false", same: true},
		{variable: "GOFLAGS=-tags=prod"},
		{variable: "GOFLAGS=-gcflags=all=-lang=go1.21"},
		{variable: "GOFLAGS=-asmflags=-D=FAST"},
		{variable: "GOFLAGS=-toolexec=env"},
		{variable: "GOEXPERIMENT=fieldtrack"},
		{script: "go mod edit -godebug=panicnil=1"},
		{script: "sed -i '1i //go:debug panicnil=1' main.go"},
		{
			variable: `GOFLAGS="-ldflags=-X 'main.v=a b' -linkmode internal -X example.com/job.v=ignored"`,
			same:     true,
			linker:   "'-X=main.v=a b'",
		},
		{
			variable: "GOFLAGS=-ldflags=-X=main.v=1 -ldflags=./...=-X=main.v=2 -ldflags=fmt=-X=main.v=3",
			same:     true,
			linker:   "-X=main.v=2",
		},
		{variable: "GOFLAGS=-ldflags=all=-X=example.com/lib.V=1.2", linker: "-X=example.com/lib.V=1.2"},
	}
	for _, test := range tests {
		t.Run("", func(t *testing.T) {
			dir := smallJob(t)
			shell(t, dir, test.script)
			if name, value, ok := strings.Cut(test.variable, "="); ok {
				t.Setenv(name, value)
			}
			b, err := prepared(t, dir)
			if err != nil {
				t.Fatal(err)
			}
			same, linker := b.sameSettings(t.Context(), this), joinQuoted(b.linker)
			if same != test.same || linker != test.linker {
				t.Errorf("same: %t, linker: %q, want %+v", same, linker, test)
			}
		})
	}
}

func FuzzLinkerFlags(f *testing.F) {
	f.Add(`-s -X "main.a=it's here" '-X=main.b="x" y' -X main.c='" -X`)
	f.Fuzz(func(t *testing.T, list string) {
		flags := parseLinkerFlags(list, "job")
		if again := parseLinkerFlags(joinQuoted(flags), "job"); !slices.Equal(again, flags) {
			t.Errorf("%q became %q", flags, again)
		}
	})
}
