package inspect

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/internal/base/plan/where"
	"fletch/internal/driver/probe"
)

// addDirectories adds the columns whose values are in the names of directories, such as year=2026.
func (in *Input) addDirectories() {
	var names []string
	values := map[string][]string{} // one for each file that has the column, by its name in lower case
	for _, f := range in.files {
		own := map[string]string{} // the innermost directory counts
		for name := range strings.SplitSeq(path.Dir(f.Path), "/") {
			if column, value, ok := where.Directory(name); ok {
				key := strings.ToLower(column)
				if _, known := values[key]; !known {
					names, values[key] = append(names, column), nil
				}
				own[key] = value
			}
		}
		for key, value := range own {
			values[key] = append(values[key], value)
		}
	}
	for i, at := range align(namesOf(in.Record.Inner), names) {
		if all := values[strings.ToLower(names[i])]; at < 0 && !in.Record.Scalar() {
			c := in.directoryColumn(names[i], all)
			if len(all) < in.Files {
				c.Optional, in.partial = true, true
			}
			in.Record.Inner = append(in.Record.Inner, c)
		}
	}
}

func (in *Input) directoryColumn(name string, values []string) *probe.Column {
	c := &probe.Column{Name: name, Type: probe.String, Stored: "directory", Optional: slices.Contains(values, where.NullDirectory)}
	known := slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == where.NullDirectory || where.MayBeNull(v) })
	switch {
	case in.isString(name), len(known) == 0:
	case every(known, func(v string) bool { _, err := strconv.Atoi(v); return err == nil && !isIdentifier(v) }):
		c.Type, c.Optional = probe.Int, len(known) < len(values)
	case every(known, func(v string) bool { _, err := time.Parse(time.DateOnly, v); return err == nil }):
		c.Type, c.Optional = probe.Date, len(known) < len(values)
	}
	return c
}
