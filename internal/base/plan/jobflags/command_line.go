package jobflags

import (
	"flag"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"fletch/internal/base/plan"
)

// CommandLine has the arguments of a job, and what is known about their syntax.
type CommandLine struct {
	Args []string
	// set has parsed all of Args, and left no argument without a flag. It is nil if the job has not used local.Parse.
	set *flag.FlagSet
}

// watched has an *atomic.Pointer[flag.FlagSet] for each running call of Watch. A job's function parses its arguments
// before it makes its job, so only the arguments themselves connect the two.
var watched sync.Map

// sliceKey identifies a slice of arguments by its address.
type sliceKey struct {
	first *string
	n     int
}

// Watch calls a job's function with a copy of its arguments, and notes the flags that it passes to Parsed.
func Watch(args []string, declare func(args []string)) CommandLine {
	args = slices.Clone(args) // other goroutines may declare jobs with the same slice
	var set atomic.Pointer[flag.FlagSet]
	if len(args) > 0 {
		key := sliceKey{&args[0], len(args)}
		watched.Store(key, &set)
		defer watched.Delete(key)
	}
	declare(args)
	return CommandLine{Args: args, set: set.Load()}
}

// Parsed reports that each of the arguments is a flag of a set, or its value. It has no effect unless they are those
// that Watch has passed on.
func Parsed(set *flag.FlagSet, args []string) {
	if len(args) == 0 {
		return
	}
	if slot, ok := watched.Load(sliceKey{&args[0], len(args)}); ok {
		slot.(*atomic.Pointer[flag.FlagSet]).Store(set)
	}
}

// values returns the values of each flag, in their order. A flag without a value has "true".
func (c CommandLine) values(isIgnored func(name string) bool) map[string][]string {
	values := map[string][]string{}
	for rest := c.Args; len(rest) > 0; {
		arg := rest[0]
		rest = rest[1:]
		if arg == "--" {
			values[""] = append(values[""], rest...)
			break
		}
		name, value, hasValue := c.cutFlag(arg)
		switch {
		case name == "":
			value = arg
		case hasValue:
		case len(rest) > 0 && c.takesValue(name, rest, isIgnored(name)):
			value = rest[0]
			rest = rest[1:]
		case len(rest) > 0 && c.mayBeValue(arg, rest[0], isIgnored):
			value = rest[0] // it also counts as a flag
		default:
			value = "true"
		}
		values[name] = append(values[name], value)
	}
	return values
}

// cutFlag splits -name, --name or --name=value. The name is empty if the argument is no flag.
func (c CommandLine) cutFlag(arg string) (name, value string, hasValue bool) {
	if !strings.HasPrefix(arg, "-") {
		return "", "", false
	}
	name, value, hasValue = strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")
	if len(name) > plan.MaxFlagName || !utf8.ValidString(name) {
		return "", "", false
	}
	first, _ := utf8.DecodeRuneInString(name)
	isNumber := !strings.HasPrefix(arg, "--") && (unicode.IsDigit(first) || first == '.')
	isText := first == '-' || strings.ContainsFunc(name, unicode.IsSpace)
	if c.set == nil && (isNumber || isText) {
		return "", "", false
	}
	return name, value, hasValue
}

// takesValue reports whether the first of the arguments after a flag counts as its value.
func (c CommandLine) takesValue(name string, rest []string, ignored bool) bool {
	if c.set != nil {
		return !isSwitch(c.set.Lookup(name))
	}
	if c.isFlag(rest[0]) {
		return false
	}
	// The flag may be a switch before an argument that selects rows. That still counts as the flag's value, unless the
	// flag is ignored. Then it takes another flag to rule it out, because flags precede all other arguments.
	return !ignored || len(rest) > 1 && c.isFlag(rest[1])
}

// mayBeValue reports whether the next argument after a flag may be its value although it looks like a flag, as in
// --sort -date.
func (c CommandLine) mayBeValue(arg, next string, isIgnored func(name string) bool) bool {
	name, _, _ := c.cutFlag(next)
	hasFewerDashes := strings.HasPrefix(arg, "--") && !strings.HasPrefix(next, "--")
	return c.set == nil && name != "" && hasFewerDashes && !isIgnored(name)
}

// isFlag reports whether an argument is a flag, or ends the flags.
func (c CommandLine) isFlag(arg string) bool {
	name, _, _ := c.cutFlag(arg)
	return name != "" || arg == "--"
}

// isSwitch reports whether a flag takes no value from the next argument. The flag may be nil.
func isSwitch(f *flag.Flag) bool {
	if f == nil {
		return true
	}
	value, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && value.IsBoolFlag()
}
