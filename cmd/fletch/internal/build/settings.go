package build

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"fletch/cmd/fletch/internal/source"
)

// settings are the user's settings of the go tool, from the environment and from go env -w.
type settings struct {
	env           map[string]string
	flags         []string // of GOFLAGS
	goMod, goWork string   // of the job; empty if there is none
	overlay       overlay
	overlayFile   string // has the overlay for the go tool; empty if there is none
}

// compilerVariables change how all packages are compiled. The last one is GOAMD64 or GOARM64, which decides whether
// products are rounded before they are added, among other things.
var compilerVariables = []string{"GOEXPERIMENT", "GOFIPS140", "GO" + strings.ToUpper(runtime.GOARCH)}

// readSettings returns the settings that apply in dir. It may write a file to buildDir.
func readSettings(ctx context.Context, tool *source.Tool, dir, buildDir string) (*settings, error) {
	s := &settings{}
	read := func(env []string, names ...string) error {
		withEnv := source.Tool{Path: tool.Path, Env: env}
		out, err := withEnv.Run(ctx, dir, append([]string{"env", "-json"}, names...)...)
		if err != nil {
			return err
		}
		return json.Unmarshal(out, &s.env)
	}
	names := []string{"GOFLAGS", "GOOS", "GOARCH", "GOMOD", "GOWORK", "GOVERSION", "GOMODCACHE", "CC"}
	err := read([]string{"GO111MODULE=on"}, append(names, compilerVariables...)...)
	if err == nil && s.env["GOARCH"] != runtime.GOARCH {
		err = read(environment(nil), compilerVariables...) // the go tool shows only those of its target
	}
	if err != nil {
		return nil, err
	}
	s.flags = splitQuoted(s.env["GOFLAGS"])
	s.goMod, s.goWork = file(s.env["GOMOD"]), file(s.env["GOWORK"])
	if s.overlay, err = readOverlay(s, dir); err != nil {
		return nil, err
	}
	s.overlayFile, err = s.overlay.write(buildDir)
	return s, err
}

// file returns the path of a file that go env names, or an empty text if there is none.
func file(name string) string {
	if !filepath.IsAbs(name) || name == os.DevNull {
		return ""
	}
	return name
}

func (s *settings) inModule() bool { return s.goMod != "" || s.goWork != "" }

// values returns each value that GOFLAGS gives to a flag, such as -ldflags.
func (s *settings) values(name string) (values []string) {
	for _, flag := range s.flags {
		if key, value, _ := strings.Cut(flag, "="); key == name || key == "-"+name {
			values = append(values, value)
		}
	}
	return values
}

// last returns the last value of a flag, or an empty text.
func (s *settings) last(name string) string {
	if values := s.values(name); len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

func (s *settings) tags() []string {
	return splitQuoted(strings.ReplaceAll(s.last("-tags"), ",", " "))
}

// forDebugging matches a value of -gcflags or -asmflags that does not change what a program does.
var forDebugging = regexp.MustCompile(`^([^-][^=]*=)?(\s*-(N|l|m|S|e|c|dwarf\w*|trimpath)(=\S*)?)*\s*$`)

// compilerFlags returns the flags of go build that may change what the compiled code does.
func (s *settings) compilerFlags() (flags []string) {
	for _, name := range []string{"-gcflags", "-asmflags"} {
		values := s.values(name)
		if slices.ContainsFunc(values, func(value string) bool { return !forDebugging.MatchString(value) }) {
			for _, value := range values { // all, because a later one overrides an earlier one
				flags = append(flags, name+"="+value)
			}
		}
	}
	if tool := s.last("-toolexec"); tool != "" {
		flags = append(flags, "-toolexec="+tool)
	}
	return flags
}

// pluginEnv returns the environment for a plugin and its program. Of the user's flags, it has those that select files.
func (s *settings) pluginEnv() []string {
	flags := []string{"-mod=readonly", "-tags=" + strings.Join(s.tags(), ","), "-overlay=" + s.overlayFile}
	return append(environment(flags), "CGO_ENABLED=1")
}

// ordinaryFlags returns the flags of an ordinary build that leaves go.mod alone.
func (s *settings) ordinaryFlags() []string {
	if s.last("-mod") == "mod" {
		return slices.Concat(s.flags, []string{"-mod=readonly"})
	}
	return s.flags
}

// vendorDir returns the directory from which the ordinary build takes other modules, or an empty text.
func (s *settings) vendorDir() string {
	root, mode := cmp.Or(s.goWork, s.goMod), s.last("-mod")
	if root == "" || mode != "" && mode != "vendor" {
		return ""
	}
	dir := filepath.Join(filepath.Dir(root), "vendor")
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return ""
	}
	return dir
}

// explainVendor adds an explanation to an error of a plugin's build if the job has a vendor directory.
func (s *settings) explainVendor(err error) error {
	if dir := s.vendorDir(); dir != "" {
		return fmt.Errorf("%w\n\n%s is ignored, because a plugin's modules must come from the module cache: get them with go mod download", err, dir)
	}
	return err
}

// environment returns the variables for a build for this machine. Without version stamps, the same source gives the
// same bytes. A profile would change the packages that a plugin shares with its program.
func environment(flags []string) []string {
	return []string{
		"GOFLAGS=" + joinQuoted(flags) + " -buildvcs=false -pgo=off",
		"GO111MODULE=on", "GOOS=" + runtime.GOOS, "GOARCH=" + runtime.GOARCH, source.FewerCollections,
	}
}
