package listing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tablecheck"
	"fletch/internal/base/plan"
)

// Splitting depends only on the total size. So the same input gives the same splits on every machine, and therefore the
// same output.
const (
	WantedSplits  = 8
	minSplitBytes = 4 << 20
	maxSplitBytes = 128 << 20
	maxSplits     = 1_000_000
	// manySplits is the number beyond which splits grow past maxSplitBytes, up to hugeSplitBytes. Each adds a block to every partition of
	// the next shuffle.
	manySplits     = 16 << 10
	hugeSplitBytes = 16 << 30

	// manyFiles is the number of files that give all cores work without being cut. It limits how many smaller than a split are inspected.
	manyFiles = 128

	// minLoopBytes is the size up to which a job with a loop reads files whole. Rounds keep the input's division.
	minLoopBytes = 64 << 10

	// compressedRatio is the estimated ratio of uncompressed to compressed size.
	compressedRatio = 4
)

// Splits is like Find, but returns only the splits.
func Splits(ctx context.Context, patterns []string) ([]plan.Split, error) {
	splits, _, err := Find(ctx, patterns)
	return splits, err
}

// Find lists what the patterns name and makes at least one split of it, in the order of the files' names. A file that
// has several names, or that several patterns match, is read once. A large file is divided into equal ranges of bytes
// if it is plain text. Small files are packed together. Split.Bytes is the estimated uncompressed size. Files of a table, such as one
// of Delta Lake, are an error unless its metadata proves that they hold its current rows.
func Find(ctx context.Context, patterns []string) ([]plan.Split, plan.Found, error) {
	in := &plan.Input{Patterns: patterns}
	s, err := Select(ctx, in, "", nil)
	if err != nil {
		return nil, plan.Found{}, err
	}
	return s.Split(ctx, in, new(plan.Graph))
}

// Selection holds the files that a source reads.
type Selection struct {
	Files []File     // in the order of their names
	Found plan.Found // without the number and the size of these
}

// Select lists the patterns of a source. With a filter, a directory or a glob may have no files.
func Select(ctx context.Context, in *plan.Input, op string, filter *ConsumedFilter) (Selection, error) {
	var all listing
	tables := &tables{in: in, op: op, checkers: map[string]*tablecheck.Checker{}}
	atOnce := MaxListings
	if filter != nil { // it collects what it sees
		atOnce = 1
	}
	each, err := Each(in.Patterns, atOnce, func(pattern string) (listing, error) {
		return listPattern(ctx, pattern, filter, tables)
	})
	if err != nil {
		return Selection{}, err
	}
	for _, found := range each {
		all.files = append(all.files, found.files...)
		all.left, all.example = all.left+found.left, cmp.Or(all.example, found.example)
	}
	for i, pattern := range in.Patterns {
		if err := each[i].checkDirectories(ctx, pattern, all.files, tables); err != nil {
			return Selection{}, err
		}
		if err := each[i].checkNoSwitch(ctx, pattern, filter, tables); err != nil {
			return Selection{}, err
		}
	}
	files, err := deduplicate(all.files)
	return Selection{files, plan.Found{LeftOut: all.left, Example: all.example}}, err
}

// Split makes the splits of a source of a job.
func (s Selection) Split(ctx context.Context, in *plan.Input, g *plan.Graph) ([]plan.Split, plan.Found, error) {
	sliced := g.SplitBytes == 0 // the planner may cut them further
	files, found := s.Files, s.Found
	found.Files = len(files)
	for i := range files {
		files[i].cut, files[i].multiline = in.Cut, in.Multiline
		found.Bytes = plan.AddCapped(found.Bytes, files[i].Size)
	}
	target := cmp.Or(g.SplitBytes, targetBytes(files))
	uncut := target // the size up to which files are always read whole
	if sliced {
		uncut = min(target, max(minSplitBytes, found.Bytes/manyFiles))
	}
	// The planner slices so small a source only where that can't show. The fingerprints of checkpoints cover the splits.
	if sliced && g.HasLoops() && !g.HasCheckpoints() && plainBytes(files) <= minSplitBytes {
		uncut = min(uncut, minLoopBytes)
	}
	if err := inspectAll(ctx, files, uncut); err != nil {
		return nil, plan.Found{}, err
	}
	for i := range files {
		files[i].divisible = sliced && files[i].Size > uncut && files[i].cuttable()
	}
	splits, err := cut(files, target, maxSplits)
	return splits, found, err
}

// list lists a pattern whose glob, if any, names only files.
func list(ctx context.Context, pattern string, filter *ConsumedFilter, tables *tables) (listing, error) {
	if pattern == plan.Stdio {
		return listStdin()
	}
	opener, err := providerOf(pattern)
	if err != nil {
		return listing{}, err
	}
	p, listsItself := opener.(provider.Provider)
	if !listsItself {
		out, err := listDisk(ctx, pattern, tables.in.Where, filter)
		if err == nil && len(out.files) > 0 {
			err = tables.checkDisk(ctx, pattern, &out)
		}
		return out, err
	}
	defer tables.checkEarly(ctx, p, pattern)()
	out, err := provided(ctx, p, pattern, tables.in.Where, filter)
	switch {
	case err != nil:
	case len(out.files) > 0:
		err = tables.checkProvided(ctx, p, pattern, &out)
	case filter == nil && !isEmptyOutput(ctx, pattern):
		err = fault.Permanentf("input %s holds no files%s", pattern, out.whyEmpty(tables.in.Where))
	}
	return out, err
}

// providerOf checks the name of an input, and returns its provider.
func providerOf(name string) (provider.Opener, error) {
	if err := pathname.Check("input", name); err != nil {
		return nil, err
	}
	return provider.For("input", name)
}

// deduplicate returns the files in the order of their names, each under one name. If possible, that is not a symbolic
// link's. Objects of one name may be different ones, because the options after the name can choose another store.
func deduplicate(files []File) ([]File, error) {
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(a.Name, b.Name) })
	known := make(map[string]int, len(files)) // by target: index in out
	out := files[:0]
	for _, f := range files {
		target := cmp.Or(f.target, f.Name)
		i, twice := known[target]
		switch {
		case !twice:
			known[target] = len(out)
			out = append(out, f)
		case out[i].Version != f.Version:
			return nil, fault.Permanentf("input %s is found twice, but not as the same object. If the options after its names choose two stores, read each as a "+
				"dataset of its own, and combine them with engine.Union. If they mean the same store, give all names the same options. If there are none, "+
				"the object was just replaced: run the job again", f.Name)
		case out[i].linked && !f.linked:
			out[i] = f
		}
	}
	slices.SortFunc(out, func(a, b File) int { return cmp.Compare(a.Name, b.Name) })
	return out, nil
}

// maxInspections is how many files are inspected in parallel.
const maxInspections = 64

// inspectAll finds out which of the files larger than target are plain text, and checksums the ends of local files.
// Smaller files need no inspection, because their readers start at offset zero.
func inspectAll(ctx context.Context, files []File, target int64) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxInspections)
	for i := range files {
		f := &files[i]
		look := f.cut == plan.CutText && !f.whole && f.Size > target && !content.NamedCompressed(f.Name)
		if look || f.stamp != (localfs.Stamp{}) {
			g.Go(func() error { return f.inspect(ctx, look) })
		}
	}
	return g.Wait()
}

func (f *File) inspect(ctx context.Context, look bool) (err error) {
	head := f.all()
	head.Length = min(f.Size, content.HeadBytes)
	opened, err := provider.OpenVersion(ctx, head)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, opened.Close()) }()
	if f.stamp != (localfs.Stamp{}) {
		if opened.Size() < f.Size {
			return provider.Shorter(f.Name, f.Size, opened.Size())
		}
		if f.stamp.End, err = localfs.EndOf(opened, f.Size); err != nil {
			return fmt.Errorf("inspect %s: %w", f.Name, err)
		}
	}
	if !look {
		return nil
	}
	text := make([]byte, head.Length)
	n, err := opened.ReadAt(text, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("inspect %s: %w", f.Name, err)
	}
	f.plain = content.Plain(text[:n], f.Size > int64(n))
	f.multiline = f.multiline && content.Multiline(text[:n])
	return nil
}

func plainBytes(files []File) (total int64) {
	for i := range files {
		total = plan.AddCapped(total, files[i].plainBytes())
	}
	return total
}

// targetBytes returns the intended size of a split.
func targetBytes(files []File) int64 {
	total := plainBytes(files)
	return max(minSplitBytes, min(maxSplitBytes, total/WantedSplits), min(total/manySplits, hugeSplitBytes))
}

// cut makes splits of files, which are in the order of their names.
func cut(files []File, target int64, limit int) ([]plan.Split, error) {
	var total int64
	var splits []plan.Split
	var pack plan.Split // of small files, not yet in splits
	flush := func() {
		if len(pack.Files) > 0 {
			splits = append(splits, pack)
			pack = plan.Split{}
		}
	}
	for i := range files {
		f := &files[i]
		plain := f.plainBytes()
		total = plan.AddCapped(total, plain)
		if plain <= target || !f.cuttable() {
			if pack.Bytes > 0 && plain > target-pack.Bytes {
				flush()
			}
			all := f.all()
			all.Whole = !f.plain && !f.cuttable() && (plain > target || content.NamedCompressed(f.Name) || f.cut == plan.CutNever)
			pack.Files = append(pack.Files, all)
			pack.Bytes = plan.AddCapped(pack.Bytes, plain)
			continue
		}
		flush()
		ranges := (plain-1)/target + 1
		if int64(len(splits))+ranges > int64(limit) {
			return nil, tooManySplits(total, limit)
		}
		splits = appendRanges(splits, f, ranges)
	}
	flush()
	if len(splits) > limit {
		return nil, tooManySplits(total, limit)
	}
	if len(splits) == 0 {
		splits = []plan.Split{{}}
	}
	return splits, nil
}

// all returns the range of the whole file.
func (f *File) all() plan.FileRange {
	return plan.FileRange{
		Path: f.Name, Length: f.Size, Size: f.Size, Plain: f.plain, Blocks: f.cut == plan.CutBlocks, Stamp: cmp.Or(f.Version, f.stamp.String()),
		Divisible: f.divisible, Detail: f.Detail,
	}
}

func (f *File) cuttable() bool {
	return !f.whole && (f.plain && !f.multiline || f.cut == plan.CutBlocks)
}

// appendRanges divides f into ranges whose lengths differ by at most one byte.
func appendRanges(splits []plan.Split, f *File, ranges int64) []plan.Split {
	length, longer := f.Size/ranges, f.Size%ranges
	var offset int64
	for i := range ranges {
		n := length
		if i < longer {
			n++
		}
		r := f.all()
		r.Offset, r.Length = offset, n
		splits = append(splits, plan.Split{Files: []plan.FileRange{r}, Bytes: n})
		offset += n
	}
	return splits
}

func tooManySplits(total int64, limit int) error {
	return fault.Permanentf("the input has %d bytes, which make more than %d splits: run the job on one part of the input at a time", total, limit)
}

// plainBytes estimates the size of the text. Only text is compressed as a whole.
func (f *File) plainBytes() int64 {
	if f.cut != plan.CutText && !f.multiline || !content.NamedCompressed(f.Name) {
		return f.Size
	}
	if f.Size > math.MaxInt64/compressedRatio {
		return math.MaxInt64
	}
	return f.Size * compressedRatio
}
