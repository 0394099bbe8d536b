package build

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// overlay maps files to those that the go tool reads in their place, or to an empty text if it ignores them. All paths
// are absolute.
type overlay map[string]string

// overlayJSON is the file that the flag -overlay names.
type overlayJSON struct{ Replace overlay }

// readOverlay returns the user's overlay for a go tool that runs in dir. It also expresses -modfile as an overlay,
// because the go tool refuses that flag in a workspace.
func readOverlay(user *settings, dir string) (overlay, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	absolute := func(path string) string {
		switch {
		case path == "":
			return ""
		case filepath.IsAbs(path):
			return filepath.Clean(path)
		}
		return filepath.Join(dir, path)
	}
	var given overlayJSON
	if path := user.last("-overlay"); path != "" {
		text, err := os.ReadFile(absolute(path))
		if err == nil {
			err = json.Unmarshal(text, &given)
		}
		if err != nil {
			return nil, fmt.Errorf("read the -overlay of GOFLAGS: %w", err)
		}
	}
	o := overlay{}
	for from, to := range given.Replace {
		o[absolute(from)] = absolute(to)
	}
	if goMod, other := user.goMod, absolute(user.last("-modfile")); goMod != "" && other != "" {
		sums := func(path string) string { return strings.TrimSuffix(path, ".mod") + ".sum" }
		o[goMod], o[sums(goMod)] = o.actual(other), o.actual(sums(other))
	}
	return o, nil
}

// write writes the overlay to a file in dir, unless it is empty.
func (o overlay) write(dir string) (path string, err error) {
	if len(o) == 0 {
		return "", nil
	}
	text, err := json.Marshal(overlayJSON{o})
	if err != nil {
		return "", err
	}
	path = filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, text, 0o644)
}

// actual returns the file that is read for a path.
func (o overlay) actual(path string) string {
	if other, ok := o[path]; ok {
		return other
	}
	return path
}

// changes tells whether the overlay adds, replaces or removes source code of the package in a directory.
func (o overlay) changes(dir string) bool {
	for path := range o {
		if name := filepath.Base(path); filepath.Dir(path) == dir && name != "go.mod" && name != "go.sum" {
			return true
		}
	}
	return false
}
