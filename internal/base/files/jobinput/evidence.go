package jobinput

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/sys/vfs"
)

// examine gathers the evidence about the files. A run that takes only a step of a backlog opens only the files of that
// step, unless some of these may not be new.
func (n *newFiles) examine(ctx context.Context) error {
	limit, deferred := n.scope.Limit, false
	needsAll := slices.ContainsFunc(n.Outputs, func(o newfiles.Output) bool {
		return o.Done || len(o.Restored)+len(o.Missed) > 0
	})
	for i := range n.Files {
		f := &n.Files[i]
		f.Deferred = !limit.Takes(f.Size) && !f.Original && !needsAll
		deferred = deferred || f.Deferred
	}
	if err := n.gather(ctx); err != nil || !deferred || !slices.ContainsFunc(n.Files, newfiles.File.HasEvidence) {
		return err
	}
	for i := range n.Files {
		n.Files[i].Deferred = false
	}
	return n.gather(ctx)
}

func (n *newFiles) gather(ctx context.Context) error {
	inputs, err := n.fingerprintAll(ctx)
	if err != nil {
		return err
	}
	hasGaps := slices.ContainsFunc(n.Outputs, func(o newfiles.Output) bool { return len(o.Gaps) > 0 })
	needsReader := func(e ledger.Evidence) bool { return e.Known || hasGaps && len(e.Twins) > 0 }
	for k, p := range n.positions {
		evidence, err := p.Examine(ctx, inputs, n.Outputs[k].View, n.Roots)
		if err == nil && !n.scope.Repairs && !n.Outputs[k].Done && slices.ContainsFunc(evidence, needsReader) {
			err = p.FindReaders(ctx, inputs, evidence)
		}
		if err != nil {
			return err
		}
		for i := range n.Files {
			n.Files[i].Evidence = append(n.Files[i].Evidence[:k], evidence[i])
		}
	}
	if err := n.findGone(ctx); err != nil {
		return err
	}
	return n.trace(ctx)
}

func (n *newFiles) fingerprintAll(ctx context.Context) ([]ledger.Input, error) {
	indexes := make([]int, len(n.Files))
	for i := range indexes {
		indexes[i] = i
	}
	return listing.Each(indexes, maxFingerprints, func(i int) (_ ledger.Input, err error) {
		f := &n.Files[i]
		if !f.Deferred && f.Head == "" && f.Size > 0 {
			f.Fingerprint, err = n.listed[i].Fingerprint(ctx)
		}
		if fault.ClassOf(err) == fault.User || localfs.IsMissing(err) { // its task fails too, or quarantines it
			return f.Input, nil
		}
		return f.Input, listing.UnlessPermanent(err)
	})
}

// maxFingerprints is how many files are opened at once. In a store, each takes one or two round trips.
const maxFingerprints = 128

// findGone finds out which twins have vanished.
func (n *newFiles) findGone(ctx context.Context) error {
	twins, near := map[string][]*ledger.Twin{}, map[string]*listing.File{}
	for i := range n.Files {
		for _, e := range n.Files[i].Evidence {
			for k, twin := range e.Twins {
				twins[twin.Name], near[twin.Name] = append(twins[twin.Name], &e.Twins[k]), n.listed[i]
			}
		}
	}
	delete(twins, "")
	names := slices.Sorted(maps.Keys(twins))
	gone, err := listing.Each(names, maxFingerprints, func(name string) (bool, error) {
		return isGoneFor(ctx, name, near[name])
	})
	for i := range gone {
		for _, twin := range twins[names[i]] {
			twin.Gone = gone[i]
		}
	}
	return err
}

// isGoneFor reports whether a file that the job has consumed is out of its reach. It asks no store but that of a listed
// file.
func isGoneFor(ctx context.Context, name string, listed *listing.File) (bool, error) {
	if strings.HasPrefix(name, "/") {
		_, err := vfs.Lstat(name)
		if localfs.IsUnseen(err) {
			return true, nil
		}
		return false, listing.ListError(err)
	}
	dir, base := path.Split(name)
	if listing.BucketOf(name) != listing.BucketOf(listed.Name) {
		return true, nil
	}
	text, err := publish.ReadIn(ctx, listed.Beside(dir), base, 0)
	return text == nil, listing.UnlessPermanent(err)
}

// trace finds the lineage of the files that are parts of Fletch's outputs.
func (n *newFiles) trace(ctx context.Context) error {
	traced := make([]bool, len(n.Files))
	n.upstream = map[string]*ledger.Ledger{}
	for level := 0; ; level++ {
		byOutput := map[string][]int{}
		for i, f := range n.Files {
			if outputs := ledger.OutputsOf(f.Name); level < len(outputs) && !f.Deferred && !traced[i] {
				byOutput[outputs[level]] = append(byOutput[outputs[level]], i)
			}
		}
		if len(byOutput) == 0 {
			return nil
		}
		open := func(dir string) (*ledger.Ledger, error) {
			return upstreamLedger(ctx, dir, n.listed[byOutput[dir][0]].Beside(dir))
		}
		upstream, err := listing.Each(slices.Sorted(maps.Keys(byOutput)), listing.MaxListings, open)
		if err != nil {
			return err
		}
		for _, l := range upstream {
			n.upstream[l.Name] = l
			for _, i := range byOutput[l.Name] {
				traced[i] = l.Manifest.Job != ""
			}
			if err := n.traceIn(ctx, l, byOutput[l.Name]); err != nil {
				return err
			}
		}
	}
}

// upstreamLedger returns the ledger of an input directory, without its index. It may be empty. location is the directory
// with the options of its store.
func upstreamLedger(ctx context.Context, dir, location string) (*ledger.Ledger, error) {
	text, err := publish.ReadIn(ctx, location, manifest.Name, manifest.MaxBytes) // publish.ManifestAt would list a plain directory
	m := manifest.Parse(text)
	if m.Parts = nil; listing.UnlessPermanent(err) != nil {
		return nil, err
	}
	return ledger.Open(dir, consumed.Output{Manifest: m}, publish.LedgerStore(location))
}

func (n *newFiles) traceIn(ctx context.Context, upstream *ledger.Ledger, files []int) error {
	for k, p := range n.positions {
		parts := map[string]*ledger.Evidence{}
		for _, i := range files {
			parts[strings.TrimPrefix(n.Files[i].Name, upstream.Name)] = &n.Files[i].Evidence[k]
		}
		if err := p.Trace(ctx, upstream, parts); err != nil {
			return err
		}
	}
	return nil
}
