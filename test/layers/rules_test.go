package layers

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// A layer is a set of directories with the same right to import. Its lists are separated by spaces.
type layer struct{ name, dirs, imports string }

// A ban forbids some files to import some packages, even if their layer may.
type ban struct{ reason, files, imports string }

// check returns an error if a file of this repository must not import a package.
func check(file, imported string) error {
	for _, b := range bans {
		if matches(b.files, path.Dir(file), file) && matches(b.imports, imported) {
			return fmt.Errorf("%s must not import %s: %s", file, imported, b.reason)
		}
	}
	if !within("fletch", imported) {
		return nil
	}
	dir := path.Join(".", strings.TrimPrefix(imported, "fletch"))
	from, err := layerOf(path.Dir(file))
	if err != nil {
		return err
	}
	to, err := layerOf(dir)
	if err != nil {
		return err
	}
	if to != from && !matches("common "+from.imports, to.name, "/"+dir) {
		return fmt.Errorf("%s must not import %s: layer %s is not built on layer %s", file, imported, from.name, to.name)
	}
	return nil
}

func layerOf(dir string) (layer, error) {
	for nearest := dir; ; nearest = path.Dir(nearest) {
		for _, l := range layers {
			if slices.Contains(strings.Fields(l.dirs), nearest) {
				return l, nil
			}
		}
		if !strings.Contains(nearest, "/") {
			return layer{}, fmt.Errorf("%s is in no layer: move it to a directory that ARCHITECTURE.md lists", dir)
		}
	}
}

// matches reports whether a list of patterns selects something that has these names. The last match decides.
func matches(patterns string, names ...string) (selected bool) {
	for pattern := range strings.FieldsSeq(patterns) {
		pattern, isException := strings.CutPrefix(pattern, "-")
		if slices.ContainsFunc(names, func(name string) bool { return within(pattern, name) }) {
			selected = !isException
		}
	}
	return selected
}

func within(pattern, name string) bool {
	return pattern == "*" || pattern == name+"$" || strings.HasPrefix(name+"/", pattern+"/")
}
