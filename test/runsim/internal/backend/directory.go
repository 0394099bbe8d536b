package backend

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

const manifestName = "_SUCCESS"

type partRow struct {
	Row
	Channel string
}

type partList struct{ Parts []struct{ Name string } }

var (
	decodePart     = memoized(ofOneHistory, decodeJSONLines[partRow])
	decodeManifest = memoized(ofOneHistory, func(content []byte) (m partList, err error) {
		err = json.Unmarshal(content, &m)
		return m, err
	})
)

// Directory is an output of JSON Lines files, or the parent of several. It implements Output.
type Directory struct{ *Tree }

// Rows returns the rows of the parts that the manifests name.
func (d Directory) Rows() (rows []oracle.Row, _ error) {
	files := d.Volume.Files(d.Name)
	parts, err := committedParts(files)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		stored, err := decodePart(files[part].Content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", part, err)
		}
		_, partition, _ := strings.Cut(path.Dir(part), "/region=")
		for _, r := range stored {
			row := r.Seen()
			row.Region = cmp.Or(r.Region, partition)
			row.Wide = r.Channel != ""
			rows = append(rows, row)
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
		manifest, err := decodeManifest(files[name].Content)
		if err != nil {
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
