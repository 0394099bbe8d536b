package jobinput

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// findCopied checks that a job with plan.Location.CopyOf reads exactly the parts of the original, and records in the graph what the copy takes over.
//
// Names of appended parts are unique. So a manifest that has the listed parts also has the position that belongs to them, whenever it was read.
func findCopied(ctx context.Context, g *plan.Graph, splits map[int][]plan.Split) (err error) {
	sink := g.Copy()
	if sink == nil {
		return nil
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("%v: copy %s: %w", sink, sink.Sink.CopyOf, err)
		}
	}()
	// First, in case both are the same output. The commit fails if this is out of date.
	replaced, err := publish.ManifestAt(ctx, sink.Sink.Path)
	if err != nil {
		return err
	}
	original, err := publish.OpenConsumed(ctx, plan.Location{Path: sink.Sink.CopyOf, Mode: plan.Append})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, original.Close()) }()
	if original.Manifest.Job == "" {
		return fault.Permanentf("it is not the output of a job, because it has no %s of Fletch: give sink.CopyOf the directory that the job reads", manifest.Name)
	}
	from, to, err := realDirectories(sink.Sink)
	if err != nil {
		return err
	}
	source, err := checkReadsAll(g, splits, from, original.Manifest)
	if err == nil && from == to {
		err = checkNoQuarantine(ctx, sink.Sink)
	}
	if err != nil {
		return err
	}
	appending := plan.Location{Mode: plan.Append, Suffix: sink.Sink.Suffix, By: sink.Sink.By}
	appending.Dialect = original.Manifest.Dialect // a copy is the way to change it
	if original.Manifest.CheckCompatible("", appending) != nil {
		return fault.Permanentf("it has parts such as %s, so the job that appends to it could not go on: give the copy the same format, and the same sink.By",
			original.Manifest.Parts[0].Name)
	}
	found := *source.Source.Found
	found.Consumes, err = original.CopyFor(replaced)
	setFound(source, found)
	return err
}

// checkReadsAll returns an error unless the files that a job reads below a directory are the parts in its manifest. It returns a source of files.
func checkReadsAll(g *plan.Graph, splits map[int][]plan.Split, dir string, m manifest.Manifest) (source *plan.Node, _ error) {
	read, targets := map[string]bool{}, map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(splits)) {
		source = &g.Nodes[id]
		for _, s := range splits[id] {
			for _, f := range s.Files {
				target, err := realFile(f.Path, targets)
				if err != nil {
					return nil, fmt.Errorf("input %s: %w", f.Path, err)
				}
				if name, below := strings.CutPrefix(target, dir); below {
					read[name] = true
				}
			}
		}
	}
	for _, p := range m.Parts {
		if !read[p.Name] && p.Bytes > 0 {
			return nil, fault.Permanentf("the job does not read its part %s, so the copy would lack records: read the whole directory; "+
				"if that part was just appended, run the job again; if it was deleted, append to the output once", p.Name)
		}
		delete(read, p.Name)
	}
	if len(read) > 0 {
		return nil, fault.Permanentf("the job reads %s, which its %s does not name: move that file away; if the output was just replaced, run the job again",
			slices.Min(slices.Collect(maps.Keys(read))), manifest.Name)
	}
	if source == nil {
		return nil, fault.Permanentf("the job reads no files: read the whole directory")
	}
	return source, nil
}

// checkNoQuarantine refuses to replace the only copy of quarantined records, whose input counts as consumed.
func checkNoQuarantine(ctx context.Context, loc *plan.Location) error {
	text, err := publish.ReadIn(ctx, loc.Path, manifest.QuarantineName, 0)
	if text != nil {
		return manifest.ErrQuarantined
	}
	return err
}

// realDirectory returns what the results of realFile begin with for the files of an output. It is empty if the output does not exist.
func realDirectory(output string) (string, error) {
	if scheme := provider.SchemeOf(output); scheme != "" && scheme != "file" {
		name, _, _ := strings.Cut(output, "?") // options, or a part of the name: then it also covers some other directories
		return strings.TrimRight(name, "/") + "/", nil
	}
	path, err := localfs.Path(output)
	if err == nil {
		path, err = localfs.RealPath(path)
	}
	if localfs.IsUnseen(err) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("output %s: %w", output, err)
	}
	return path + "/", nil
}

// realDirectories returns the realDirectory of the output that a sink copies, if any, and of the one that it writes.
func realDirectories(sink *plan.Location) (from, to string, err error) {
	if to, err = realDirectory(sink.Path); err == nil && sink.CopyOf != "" {
		from, err = realDirectory(sink.CopyOf)
	}
	return from, to, err
}

// CopiesInPlace reports whether an output is a copy of itself.
func CopiesInPlace(loc plan.Location) bool {
	if loc.CopyOf == "" {
		return false
	}
	from, to, err := realDirectories(&loc)
	return from == to || err != nil // the answer that protects the quarantine
}

// CopiedPart reports whether a file that a source has read is a part of the output that the job copies. If so, replaced
// says that the copy replaces the part, and others are the other sources that read it.
func CopiedPart(g *plan.Graph, source int, file string) (copied, replaced bool, others []int, err error) {
	from, to, err := realDirectories(g.Copy().Sink)
	if err != nil {
		return false, false, nil, err
	}
	if file, err = realFile(file, map[string]string{}); err != nil || !strings.HasPrefix(file, from) {
		return false, false, nil, err
	}
	for _, i := range g.Ancestors(g.Copy().ID) {
		other := &g.Nodes[i]
		if i == source || other.Source == nil {
			continue
		}
		for _, pattern := range other.Source.Patterns {
			if covered, err := patternCovers(pattern, file); err != nil {
				return false, false, nil, err
			} else if covered {
				others = append(others, i)
			}
		}
	}
	return true, from == to, others, nil
}

// patternCovers reports whether a pattern names a file, given by its real path, or a directory above it.
func patternCovers(pattern, file string) (bool, error) {
	if provider.SchemeOf(pattern) != "" {
		pattern, _, _ = strings.Cut(pattern, "?")
	}
	base, rest := pattern, "**"
	if glob.Is(pattern) {
		base, rest = doublestar.SplitPattern(pattern)
	}
	dir, err := realDirectory(base)
	below, ok := strings.CutPrefix(file+"/", dir)
	return ok && dir != "" && doublestar.MatchUnvalidated(rest+"/**", below), err
}
