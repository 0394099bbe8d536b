package scaffold

import (
	"slices"
	"strings"

	"fletch/cmd/fletch/internal/look"
	"fletch/internal/terminal"
)

// input is what the templates of a job for an input need, as Go code.
type input struct {
	Pattern, Types, Read string
	Flag                 string // see InputFlag
	// Key is the field by which the job counts, or empty. Low and High are two values of it, in order.
	Key, KeyType, Low, High string

	imports []string
}

// keys are the types of the fields that a job may count by, the most telling one first, with two values each.
var keys = []struct {
	typ       look.Type
	low, high string
}{{"string", `"a"`, `"b"`}, {"bool", "false", "true"}, {"int32", "1", "2"}, {"int64", "1", "2"}}

func newInput(from *look.Input) (*input, error) {
	source, err := from.Source()
	if err != nil {
		return nil, err
	}
	comment := source.Comment(from.Guesses) // the other notes may quote a record
	in := &input{Types: comment + source.Types, Read: source.Read("*input"), KeyType: "string", imports: source.Imports}
	if in.Flag = InputFlag(from); in.Flag == "" {
		if in.Pattern, err = from.Absolute(); err != nil {
			return nil, err
		}
	}
	for _, key := range keys {
		for _, c := range from.Columns() {
			if c.Type != key.typ || source.Fields[c] == "" {
				continue
			}
			in.Key, in.KeyType, in.Low, in.High = source.Fields[c], string(c.Type), key.low, key.high
			if c.Optional {
				some := "engine.Some[" + in.KeyType + "]("
				in.KeyType, in.Low, in.High = "engine.Optional["+in.KeyType+"]", some+in.Low+")", some+in.High+")"
			}
			return in, nil
		}
	}
	return in, nil
}

// InputFlag returns what a command line needs to run the job on its input, with a space before it. A local input is the job's default. A URL
// can't be, because fletch run provides the client of a store only if an argument names one.
func InputFlag(from *look.Input) string {
	if !from.Remote() {
		return ""
	}
	return " --input '" + strings.ReplaceAll(terminal.Line(from.Pattern), "'", `'\''`) + "'"
}

// Imports returns the packages of main.go after flag. An empty one separates the standard library from the others.
func (in *input) Imports() []string {
	all := append([]string{"fletch/engine", "fletch/format/csvio", "fletch/local"}, in.imports...)
	slices.Sort(all)
	var standard, others []string
	for _, path := range slices.Compact(all) {
		if strings.Contains(path, "/") {
			others = append(others, path)
		} else {
			standard = append(standard, path)
		}
	}
	return slices.Concat(standard, []string{""}, others)
}
