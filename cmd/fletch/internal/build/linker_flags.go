package build

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// linkerFlags are the user's flags of the linker that concern the job's code, each as -name=value. The others describe
// the file of a program, and some, such as those for static linking, would break a plugin.
type linkerFlags []string

// userLinkerFlags returns the list of the last -ldflags that applies to the job's package.
func (b *builder) userLinkerFlags(ctx context.Context) (string, error) {
	for _, value := range slices.Backward(b.user.values("-ldflags")) {
		value = strings.TrimSpace(value)
		pattern, list, _ := strings.Cut(value, "=")
		switch {
		case value == "" || value[0] == '-':
			return value, nil
		case pattern == "all":
			return list, nil
		}
		matches, err := b.tool.Run(ctx, b.job.WorkDir, "list", "-e", "-find", "--", pattern)
		if err != nil {
			return "", fmt.Errorf("find the packages of -ldflags=%s: %w", pattern, err)
		}
		if slices.Contains(strings.Fields(string(matches)), b.job.Path) {
			return list, nil
		}
	}
	return "", nil
}

// parseLinkerFlags parses a list of flags for the job with an import path.
func parseLinkerFlags(list, job string) (flags linkerFlags) {
	words := splitQuoted(list)
	for i, word := range words {
		name, value, hasValue := strings.Cut(word, "=")
		switch name {
		case "-checklinkname", "--checklinkname":
			flags = append(flags, word)
		case "-X", "--X":
			if !hasValue && i+1 < len(words) {
				value = words[i+1]
			}
			// An ordinary build knows the job's package only as main, and ignores its import path.
			if flag := "-X=" + value; !setsVariable(flag, job) {
				flags = append(flags, flag)
			}
		}
	}
	return flags
}

func (f linkerFlags) setsVariableOf(importPath string) bool {
	return slices.ContainsFunc(f, func(flag string) bool { return setsVariable(flag, importPath) })
}

// setsVariable tells whether a flag has the form -X=importPath.name=value.
func setsVariable(flag, importPath string) bool {
	rest, ok := strings.CutPrefix(flag, "-X="+importPath+".")
	name, _, _ := strings.Cut(rest, "=")
	return ok && !strings.Contains(name, ".")
}
