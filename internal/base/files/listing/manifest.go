package listing

import (
	"cmp"
	"context"
	"hash/crc32"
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
	name, options := nameAndOptions(r)
	if _, _, isPart := manifest.PartNumber(path.Base(name)); !isPart {
		return false
	}
	dir := cmp.Or(ledger.OutputsOf(name)[0], ".")
	return string(peekManifest(ctx, dir+options, int64(len(manifest.Beginning)))) == manifest.Beginning
}

// CommonDialect returns the plan.Location.Dialect that the outputs of some files have recorded. It is empty unless all
// files are parts with the same one.
func CommonDialect(ctx context.Context, files []plan.FileRange) (common string) {
	known := map[string]string{} // by directory
	for i, f := range files {
		name, options := nameAndOptions(f)
		dialect := ""
		for _, dir := range ledger.OutputsOf(name) {
			if _, isKnown := known[dir]; !isKnown {
				known[dir] = manifest.Parse(peekManifest(ctx, cmp.Or(dir, ".")+options, manifest.MaxBytes)).Dialect
			}
			if dialect = known[dir]; dialect != "" {
				break
			}
		}
		if dialect == "" || i > 0 && dialect != common {
			return ""
		}
		common = dialect
	}
	return common
}

// IsIntactPart reports whether a file is a part of an output, and still has the checksum in its manifest. It reads all
// of such a file, and calls alive meanwhile.
func IsIntactPart(ctx context.Context, r plan.FileRange, alive func()) (bool, error) {
	name, options := nameAndOptions(r)
	for _, dir := range ledger.OutputsOf(name) {
		text, err := readInputManifest(ctx, dir+options)
		if err := UnlessPermanent(err); err != nil {
			return false, err
		}
		for _, p := range manifest.Parse(text).Parts {
			if dir+p.Name == name {
				sum, err := checksumOf(ctx, r, alive)
				return err == nil && sum == p.Sum(), err
			}
		}
	}
	return false, nil
}

func checksumOf(ctx context.Context, r plan.FileRange, alive func()) (uint32, error) {
	const stepBytes = 4 << 20
	r.Encoding = nil // the storage knows the range as it was listed
	f, err := provider.OpenRange(ctx, r)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	for at := int64(0); at < r.Size && err == nil; at += stepBytes {
		_, err = io.Copy(sum, io.NewSectionReader(f, at, min(stepBytes, r.Size-at)))
		err = cmp.Or(err, context.Cause(ctx))
		alive()
	}
	return sum.Sum32(), err
}

// nameAndOptions returns the name of a file, and the options of its store, if any, with their question mark.
func nameAndOptions(r plan.FileRange) (name, options string) {
	name, options = plan.SplitOptions(r.Path)
	listed, _ := fileref.ParseStamp(r.Stamp)
	if provider.SchemeOf(name) != "" && strings.Contains(listed, "=") { // an object has them there
		return r.Path, "?" + listed
	}
	return name, options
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
