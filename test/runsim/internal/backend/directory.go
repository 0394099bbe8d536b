package backend

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

const manifestName = "_SUCCESS"

// Directory is an output of JSON Lines files, or the parent of several. It implements Output.
type Directory struct{ Tree }

// Rows returns the rows of the parts that the manifests name.
func (d Directory) Rows() (rows []oracle.Stored, _ error) {
	files := d.Volume.Files(d.Name)
	parts, err := committedParts(files)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		for line := range bytes.Lines(files[part].Content) {
			r := oracle.Stored{File: d.Volume.URL(part)}
			if _, partition, ok := strings.Cut(path.Dir(part), "/region="); ok {
				r.Region = partition
			}
			if err := json.Unmarshal(line, &r); err != nil {
				return nil, fmt.Errorf("%s: %w", part, err)
			}
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// Strays returns the parts that no manifest names, but that a reader with a glob would find.
func (d Directory) Strays() []string {
	files := d.Volume.Files(d.Name)
	parts, err := committedParts(files)
	if err != nil {
		return nil // Rows reports it
	}
	return slices.DeleteFunc(sortedKeys(files), func(name string) bool {
		return isHidden(name) || slices.Contains(parts, name)
	})
}

func isHidden(name string) bool { return strings.Contains(name, "/.") || strings.Contains(name, "/_") }

func committedParts(files map[string]File) (parts []string, _ error) {
	for _, name := range sortedKeys(files) {
		dir, base := path.Split(name)
		if base != manifestName || isHidden(dir) {
			continue
		}
		var manifest struct{ Parts []struct{ Name string } }
		if err := json.Unmarshal(files[name].Content, &manifest); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		for _, p := range manifest.Parts {
			if _, ok := files[dir+p.Name]; !ok {
				return nil, fmt.Errorf("%s names %s, which does not exist", name, p.Name)
			}
			parts = append(parts, dir+p.Name)
		}
	}
	return parts, nil
}
