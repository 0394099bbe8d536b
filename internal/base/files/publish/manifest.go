package publish

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/dirmerge"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// partNames gives the parts of an output their names. In a directory that may have had other parts before, the names contain the job's
// ID. So a reader that has listed the directory never opens a part of another job by accident.
type partNames struct {
	first int    // the number of the first part
	rest  string // what follows the number
	// directories are those of the parts; nil if there are none.
	directories []string
}

// of returns the name of the ith part. All numbers have the same width, so that the names sort in the order of the parts.
func (n partNames) of(i, parts int) string {
	digits := max(5, len(strconv.Itoa(n.first+parts-1)))
	name := fmt.Sprintf("part-%0*d%s", digits, n.first+i, n.rest)
	if n.directories != nil {
		name = path.Join(n.directories[i], name)
	}
	return name
}

func newManifest(jobID string, names partNames, parts, quarantine []plan.Part) manifest.Manifest {
	return manifest.New(jobID, func(i int) string { return names.of(i, len(parts)) }, parts, quarantine)
}

// directoriesOf returns the directories of the parts, each of them after the one that contains it.
func directoriesOf(m manifest.Manifest) (all []string) {
	for _, p := range m.Parts {
		all = append(all, dirmerge.ParentsOf(p.Name)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// readManifest returns the manifest of a directory. It is empty if there is none, or if another program has written it.
func readManifest(dir string) (m manifest.Manifest, err error) {
	text, err := vfs.ReadRegular(filepath.Join(dir, manifest.Name), manifest.MaxBytes)
	if localfs.IsMissing(err) {
		return manifest.Manifest{}, nil
	}
	return manifest.Parse(text), err
}

// CheckParts refuses parts that can't be published. A job that consumes files may have none, because it only adopts
// them.
func CheckParts(parts, quarantine []plan.Part, loc plan.Location) error {
	if len(parts) == 0 && loc.Consumes == "" && loc.Update == nil {
		return fault.Permanentf("the output has no parts: an empty result has one empty part")
	}
	seen := make(map[string]bool, len(parts))
	for _, p := range slices.Concat(parts, quarantine) {
		if !nameForm.MatchString(strings.TrimSuffix(p.Name, plan.ListMark)) || seen[p.Name] {
			return fault.Permanentf("output part %q is invalid or named twice", p.Name)
		}
		seen[p.Name] = true
	}
	return nil
}

// ManifestAt is readManifest for an output on a disk or in a store.
func ManifestAt(ctx context.Context, output string) (manifest.Manifest, error) {
	text, err := ReadIn(ctx, output, manifest.Name, manifest.MaxBytes)
	if path, ok := PathOf(plan.Location{Path: output}); ok && text == nil && err == nil {
		if err = CheckNothingLost(ctx, path); err == nil { // it may be back by now
			text, err = ReadIn(ctx, output, manifest.Name, manifest.MaxBytes)
		}
	}
	return manifest.Parse(text), err
}

// ReadIn returns the beginning of a file in an output, or nil if it is missing.
func ReadIn(ctx context.Context, output, name string, maxBytes int64) ([]byte, error) {
	dir, err := provider.FolderAt(ctx, output)
	if err != nil {
		return nil, err
	}
	if _, ok := dir.(provider.LocalFolder); ok {
		localfs.Refresh(dir.String(), dir.String())
	}
	file, err := dir.Open(ctx, name)
	if errors.Is(err, provider.ErrGone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	text := make([]byte, min(file.Size(), maxBytes))
	if _, err := io.ReadFull(io.NewSectionReader(file, 0, file.Size()), text); err != nil {
		return nil, fmt.Errorf("output %s: %w", output, err)
	}
	return text, nil
}

// PublishedBy reports whether the output at a path has what one sink of a job has published there, given by its OutputID.
func PublishedBy(ctx context.Context, path, id string) (bool, error) {
	if isMemory(path) {
		return false, nil
	}
	m, err := ManifestAt(ctx, path)
	if err == nil && m.Job != "" {
		err = SyncPublished(path)
	}
	return err == nil && m.HasCommit(id, &plan.Update{Commit: id}), err
}
