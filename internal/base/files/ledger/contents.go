package ledger

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"fletch/internal/base/files/consumed"
)

// The index has a mark for the head of each consumed file, and one for its anchor if it is short. A listed file is
// compared at the lengths that go with its matching anchors. Pages are read only if a head matches.

func contentMark(head string) consumed.Entry { return mark("content", head) }

func anchorMark(anchor uint64) consumed.Entry { return mark("anchor", strconv.FormatUint(anchor, 16)) }

// Files gives access to listed files, by their index.
type Files interface {
	// EachText calls use with Ends.Text of some files, perhaps concurrently.
	EachText(ctx context.Context, files []int, use func(file int, text []byte)) error
	// HasRecords reports whether the first bytes of a file's text have a record. head is their hash.
	HasRecords(ctx context.Context, file, length int, head string) (bool, error)
	// IsGone reports whether a file on a disk is no longer there in this version.
	IsGone(was Input) (bool, error)
}

// beginnings returns the prefixes of each file that may be another file, the whole head last. matches reports which of
// a file's anchors another one has.
func beginnings(
	ctx context.Context, files []Input, source Files, matches func(file int) (levels []int),
) ([][]prefix, error) {
	all, levels := make([][]prefix, len(files)), make([][]int, len(files))
	var suspects []int
	for i := range files {
		if levels[i] = matches(i); len(levels[i]) > 0 {
			suspects = append(suspects, i)
		}
	}
	err := source.EachText(ctx, suspects, func(i int, text []byte) { all[i] = prefixesOf(text, levels[i]) })
	for i, f := range files {
		if f.Head != "" {
			all[i] = append(all[i], prefix{f.length, f.Head})
		}
	}
	return all, err
}

// withRecords returns the first of a file's prefixes that has a record, or nothing.
func withRecords(ctx context.Context, source Files, file int, prefixes []prefix) (head string, _ error) {
	for _, p := range prefixes {
		if has, err := source.HasRecords(ctx, file, p.length, p.head); has || err != nil {
			return p.head, err
		}
	}
	return "", nil
}

// Repeated returns for each of some files another one of them that it begins with, or -1. Of equal files, the first is
// the original. A part of an output repeats only a copy of itself, because entries tell parts apart.
func Repeated(ctx context.Context, files []Input, source Files) ([]int, error) {
	files = slices.Clone(files)
	type content struct{ part, head string }
	anchors, first := map[uint64]int{}, map[content]int{}
	for i, f := range slices.Backward(files) {
		if f.Part != "" {
			files[i].anchors = nil
		}
		if f.Head != "" {
			first[content{f.Part, f.Head}] = i
		}
		if anchor, ok := files[i].anchor(); ok {
			anchors[anchor]++
		}
	}
	all, err := beginnings(ctx, files, source, func(i int) (levels []int) {
		own, isShort := files[i].anchor()
		for level, anchor := range files[i].anchors {
			if anchors[anchor] > 1 || anchors[anchor] == 1 && (!isShort || anchor != own) {
				levels = append(levels, level)
			}
		}
		return levels
	})
	originals := make([]int, len(files))
	for i := 0; i < len(files) && err == nil; i++ {
		isOwn := func(p prefix) bool {
			original, listed := first[content{files[i].Part, p.head}]
			return !listed || original == i
		}
		var head string
		if head, err = withRecords(ctx, source, i, slices.DeleteFunc(all[i], isOwn)); head == "" {
			originals[i] = -1
		} else {
			originals[i] = first[content{files[i].Part, head}]
		}
	}
	return originals, err
}

// Compare adds to the evidence which files have moved, and which begin with a consumed one.
func (p *Position) Compare(ctx context.Context, files []Input, evidence []Evidence, source Files) error {
	matches, err := p.matchContents(ctx, files, evidence, source)
	if err != nil {
		return err
	}
	repeated := make([]string, len(files)) // heads
	o := originals{names: map[string]string{}, moves: map[stamp][]original{}, lacking: map[stamp]int{}}
	for i, f := range files {
		if repeated[i], err = withRecords(ctx, source, i, matches[i]); err != nil {
			return err
		}
		o.want(f, matches[i], repeated[i])
	}
	if err := cmp.Or(p.matchRivalContents(ctx, files, evidence, source), p.findOriginals(ctx, &o, source)); err != nil {
		return err
	}
	for i, f := range files {
		if len(matches[i]) == 0 {
			continue
		}
		switch was := o.claim(f); {
		case was != nil:
			evidence[i] = p.consumedUnder(was.arguments)
			evidence[i].Was = was.Name
		case repeated[i] != "" && !evidence[i].Consumed:
			evidence[i].Repeats = cmp.Or(o.names[repeated[i]], p.unnamedOriginal())
		}
	}
	return nil
}

// matchRivalContents compares the files with those of other jobs, which may be this one under another name.
func (p *Position) matchRivalContents(ctx context.Context, files []Input, evidence []Evidence, source Files) error {
	for _, r := range p.rivals {
		matches, err := p.of(r).matchContents(ctx, files, evidence, source)
		if err != nil {
			return err
		}
		for i := range matches {
			if head, err := withRecords(ctx, source, i, matches[i]); err != nil {
				return err
			} else if head != "" && evidence[i].Rival == "" {
				evidence[i].Rival, evidence[i].RivalContent = r.job, true
			}
		}
	}
	return nil
}

// UnnamedFile stands for a consumed file that no entry names.
const UnnamedFile = "a file"

// unnamedOriginal returns UnnamedFile, or nothing if all files have entries: then a restore has undone that of the
// content.
func (p *Position) unnamedOriginal() string {
	if p.ledger.head.Unnamed > 0 || p.ledger.lostPage != "" {
		return UnnamedFile
	}
	return ""
}

// matchContents returns the prefixes of each new file that the index has.
func (p *Position) matchContents(ctx context.Context, files []Input, evidence []Evidence, source Files) ([][]prefix, error) {
	files = slices.Clone(files)
	marks := make([][]consumed.Entry, len(files))
	for i, e := range evidence {
		if e.Same || e.Changed || e.followed || p.Index.Len() == 0 {
			files[i].Fingerprint = Fingerprint{}
		}
		for _, anchor := range files[i].anchors {
			marks[i] = append(marks[i], anchorMark(anchor))
		}
	}
	anchored, err := p.findEach(marks)
	if err != nil {
		return nil, err
	}
	all, err := beginnings(ctx, files, source, func(i int) (levels []int) {
		for level, a := range anchored[i] {
			if a.Found() && !p.ledger.head.Unanchored {
				levels = append(levels, level)
			}
		}
		return levels
	})
	if err != nil {
		return nil, err
	}
	if p.ledger.head.Unanchored {
		shorter, err := p.matchUnanchored(ctx, files, source)
		if err != nil {
			return nil, err
		}
		for i := range all {
			all[i] = append(shorter[i], all[i]...)
		}
	}
	for i, f := range files {
		if f.storedHead != "" {
			all[i] = append(all[i], prefix{f.length, f.storedHead})
		}
	}
	return p.findContents(all)
}

// findContents returns those prefixes of each file that the index has.
func (p *Position) findContents(all [][]prefix) ([][]prefix, error) {
	marks := make([][]consumed.Entry, len(all))
	for i := range all {
		for _, beginning := range all[i] {
			marks[i] = append(marks[i], contentMark(beginning.head))
		}
	}
	answers, err := p.findEach(marks)
	matches := make([][]prefix, len(all))
	for i := range answers {
		for k, a := range answers[i] {
			if a.Found() {
				matches[i] = append(matches[i], all[i][k])
			}
		}
	}
	return matches, err
}

// findEach looks up several lists of entries at once.
func (p *Position) findEach(lists [][]consumed.Entry) ([][]consumed.Query, error) {
	all, err := find(p.Index, slices.Concat(lists...), itself)
	answers := make([][]consumed.Query, len(lists))
	for i := range lists {
		answers[i], all = all[:len(lists[i])], all[len(lists[i]):]
	}
	return answers, err
}
