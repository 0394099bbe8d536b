package look

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/engine/plan/where"
)

// addDirectories adds the columns whose values are in the names of directories, such as year=2026.
func (in *Input) addDirectories() {
	if in.Record.isScalar() {
		return
	}
	var names []string
	values, directories := map[string][]string{}, 0
	for i, f := range in.files {
		dir := path.Dir(f.Path)
		if i > 0 && dir == path.Dir(in.files[i-1].Path) {
			continue
		}
		directories++
		own := map[string]string{} // the innermost directory counts
		for name := range strings.SplitSeq(dir, "/") {
			if column, value, ok := where.Directory(name); ok {
				if own[strings.ToLower(column)] = value; !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, column) }) {
					names = append(names, column)
				}
			}
		}
		for column, value := range own {
			values[column] = append(values[column], value)
		}
	}
	for i, at := range align(namesOf(in.Record.Inner), names) {
		if all := values[strings.ToLower(names[i])]; at < 0 {
			c := directoryColumn(names[i], all)
			if len(all) < directories {
				c.Optional, in.partial = true, true
			}
			in.Record.Inner = append(in.Record.Inner, c)
		}
	}
}

func directoryColumn(name string, values []string) *Column {
	c := &Column{Name: name, Type: stringType, Stored: "directory", Optional: slices.Contains(values, where.NullDirectory)}
	known := slices.DeleteFunc(slices.Clone(values), func(v string) bool { return v == where.NullDirectory || where.MayBeNull(v) })
	switch {
	case len(known) == 0:
		return c
	case every(known, func(v string) bool { _, err := strconv.Atoi(v); return err == nil && !isIdentifier(v) }):
		c.Type = intType
	case every(known, func(v string) bool { _, err := time.Parse(time.DateOnly, v); return err == nil }):
		c.Type = dateType
	default:
		return c
	}
	c.Optional = len(known) < len(values)
	return c
}

func every[E any](all []E, is func(E) bool) bool {
	return !slices.ContainsFunc(all, func(e E) bool { return !is(e) })
}
