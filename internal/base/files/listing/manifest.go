package listing

import (
	"cmp"
	"context"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// checkPartSizes refuses a part whose size is not the one in the manifest of its output, as after an interrupted copy.
// Parts may be missing: deleting them is how old data is dropped.
func (l *listing) checkPartSizes(ctx context.Context, pattern string, t *tables) error {
	advice := t.option()
	if strings.HasPrefix(t.op, "fileio.") { // it always sets TablesAsFiles
		advice = "copy it to another directory"
	} else if t.in.TablesAsFiles {
		return nil
	}
	bare := withoutOptions(pattern)
	sizes, outputs := map[string]int64{}, map[string]bool{}
	for _, f := range l.files {
		for _, dir := range slices.Concat(ledger.OutputsOf(f.Name), ledger.OutputsOf(f.target)) {
			sizes[f.Name], sizes[f.target] = f.Size, f.Size
			wasListed := l.metadata != nil && strings.HasPrefix(dir, glob.Prefix(bare))
			if !l.noOutput[dir] && (!wasListed || l.metadata[dir+manifest.Name]) {
				outputs[dir] = true
			}
		}
	}
	_, err := Each(slices.Sorted(maps.Keys(outputs)), MaxListings, func(dir string) (none struct{}, _ error) {
		text, err := readInputManifest(ctx, dir+pattern[len(bare):])
		for _, p := range manifest.Parse(text).Parts {
			size, listed := sizes[dir+p.Name]
			if hasSize := p.Bytes > 0 || p.CRC32C != ""; listed && hasSize && size != p.Bytes {
				return none, fault.Permanentf("input %s has %d bytes, but %s says %d: restore the part (in a clone with "+
					"Git LFS, run git lfs pull), or delete it; to read it as it is, %s",
					dir+p.Name, size, manifest.Name, p.Bytes, advice)
			}
		}
		return none, UnlessPermanent(err) // the job may have the right to read only its own prefix
	})
	return err
}

// readInputManifest returns the manifest of a directory, or nil. On a disk, it may be a link, like the parts.
func readInputManifest(ctx context.Context, dir string) (text []byte, err error) {
	if provider.SchemeOf(dir) == "" {
		text, _, err = publish.ReadCurrent(dir + manifest.Name)
	} else if text, err = publish.ReadIn(ctx, dir, manifest.Name, manifest.MaxBytes); UnlessPermanent(err) != nil {
		text, err = publish.ReadIn(ctx, dir, manifest.Name, manifest.MaxBytes) // a commit may have replaced it during the read
	}
	return text, err
}

// isEmptyOutput reports whether a manifest says that a directory has no parts. That happens if a job with sink.By wrote
// no records. Such a directory is a valid empty input; any other directory without files is an error.
func isEmptyOutput(ctx context.Context, dir string) bool {
	m := manifest.Parse(peekManifest(ctx, dir, manifest.MaxBytes))
	return m.Job != "" && len(m.Parts) == 0
}

// IsOwnPart reports whether a file is known to be a part of an output that Fletch has written.
func IsOwnPart(ctx context.Context, r plan.FileRange) bool {
	name, options := plan.SplitOptions(r.Path)
	if listed, _ := fileref.ParseStamp(r.Stamp); provider.SchemeOf(name) != "" && strings.Contains(listed, "=") { // an object has them there
		name, options = r.Path, "?"+listed
	}
	if _, _, isPart := manifest.PartNumber(path.Base(name)); !isPart {
		return false
	}
	dir := cmp.Or(ledger.OutputsOf(name)[0], ".")
	return string(peekManifest(ctx, dir+options, int64(len(manifest.Beginning)))) == manifest.Beginning
}

// peekManifest returns as much of the beginning of a directory's manifest as it can read, from any provider.
func peekManifest(ctx context.Context, dir string, maxBytes int64) []byte {
	dir, options := plan.SplitOptions(dir)
	f, err := provider.Open(ctx, strings.TrimSuffix(dir, "/")+"/"+manifest.Name+options)
	if err != nil {
		return nil
	}
	defer f.Close()
	text, _ := io.ReadAll(io.NewSectionReader(f, 0, min(f.Size(), maxBytes))) //nolint:errcheck // then it is too short
	return text
}
