package scaffold

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"fletch/cmd/fletch/internal/inspect"
	"fletch/internal/base/text/terminal"
)

// input is what the templates of a job for an input need, as Go code.
type input struct {
	*inspect.Source
	Call    string // of Read
	Default string // of --input
	Flag    string // see InputFlag
	Encoded bool   // an option needs package source
	// Key is the string field by which the job counts, or empty. Low and High are two values of it, in order.
	Key, KeyType, Low, High string
}

// newInput describes an input for the job in dir, which is absolute.
func newInput(from *inspect.Input, dir string) (*input, error) {
	source, err := from.Source()
	if err != nil {
		return nil, err
	}
	in := &input{Source: source, Call: source.Read("*input"), Flag: InputFlag(from), KeyType: "string", Low: `"a"`, High: `"b"`}
	in.Encoded = slices.ContainsFunc(from.Options, func(o string) bool { return strings.HasPrefix(o, "source.") })
	for _, f := range source.Fields {
		if f.GoName != "" && (f.Type == "string" || f.Type == "Optional[string]") {
			if in.Key = f.GoName; f.Optional {
				in.KeyType, in.Low, in.High = "engine.Optional[string]", `engine.Some("a")`, `engine.Some("b")`
			}
			break
		}
	}
	if from.Catalog() != "" {
		in.Default = from.Pattern
		in.Call = strings.Replace(in.Call, fmt.Sprintf("Catalog(%q)", from.Catalog()), "Catalog(*catalog)", 1)
	} else if !from.Remote() {
		in.Default, err = defaultPattern(from, dir)
	}
	return in, err
}

// defaultPattern returns the pattern of a local input, as the job in dir names it. A relative pattern stays relative, so
// that it is right in every clone of the repository.
func defaultPattern(from *inspect.Input, dir string) (string, error) {
	absolute, err := from.Absolute()
	if err != nil || absolute == from.Pattern {
		return absolute, err
	}
	// After a symbolic link, ".." leads somewhere else than the path suggests.
	if here := workDir(); relative(dir, here) != relative(withoutLinks(dir), withoutLinks(here)) {
		return absolute, nil
	}
	return filepath.Rel(dir, absolute)
}

// InputFlag returns what a command line needs to run the job on its input, with a space before it. A local input is the job's default. A URL
// can't be, because fletch run provides the clients of stores only if an argument has a URL.
func InputFlag(from *inspect.Input) string {
	flag, url := "input", from.Pattern
	if from.Catalog() != "" {
		flag, url = "catalog", from.Catalog()
	} else if !from.Remote() {
		return ""
	}
	return " --" + flag + " '" + strings.ReplaceAll(terminal.Line(url), "'", `'\''`) + "'"
}
