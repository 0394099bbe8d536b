package parquetio

import (
	"context"
	"slices"

	"fletch/format/internal/input"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

const (
	// maxScans and maxGroups are how many remote files are open, and how many of their row groups are planned, at most.
	maxScans  = 64
	maxGroups = 1024
	// scanBytes is how much of the window an open file counts as, because the store keeps its end.
	scanBytes = 512 << 10
)

// lookahead is what a reader is going to read. Files on a disk are opened, and their row groups planned, one at a time. For remote files it
// runs ahead, so that three kinds of requests overlap with decoding: the store fetches footers, an open file has its indexes fetched, and a
// planned row group its pages.
type lookahead struct {
	files  []plan.FileRange // not yet opened
	scans  []*scan          // open
	groups []*group         // planned; the first one is being read
	number int              // of the next group
	pages  input.Prefetcher // of the groups, by their numbers
	window int64            // how many bytes of pages may be prefetched; zero until a remote file is opened
	// stuck says that the next file could not be opened ahead of its turn.
	stuck bool
	// failed is why the next row group could not be planned. It is returned once the groups before that one are read.
	failed error
	// streak is how many rows have matched since the last row group without a match.
	streak int
	// misled says that the estimate has expected matches in a row group that had none.
	misled bool
}

// plan plans row groups: at least one, unless the input ends. It refills the lookahead once that is half empty, so that there are neighbours
// to merge, and one wait for indexes serves many files.
func (r *reader) plan() error {
	refill := len(r.groups) == 0 || r.hasRoom(2)
	for r.failed == nil && (len(r.groups) == 0 || refill && r.hasRoom(1)) {
		if err := r.openAhead(); err != nil {
			return err
		}
		i := slices.IndexFunc(r.scans, (*scan).unplanned)
		if i < 0 {
			break
		}
		r.failed = r.planGroup(r.scans[i])
	}
	if len(r.groups) == 0 {
		return r.failed
	}
	r.prefetch()
	return nil
}

// hasRoom reports whether the row groups after the next one fill less than a fraction of the lookahead, which is twice the window.
func (r *reader) hasRoom(oneIn int) bool {
	return r.window > 0 && len(r.groups) < maxGroups/oneIn && (len(r.groups) < 2 || r.pages.HasRoom(2*r.window, oneIn))
}

// openAhead opens files until one has row groups to plan. Remote files are opened many at a time.
func (r *reader) openAhead() error {
	for len(r.files) > 0 && !slices.ContainsFunc(r.scans, (*scan).unplanned) {
		if len(r.scans) > 0 && (r.stuck || len(r.scans) > r.mostScans()/2) {
			return nil
		}
		r.prefetch() // while it waits for the footers
		for bytes := int64(0); len(r.files) > 0 && (len(r.scans) == 0 || !r.stuck && len(r.scans) < r.mostScans() && bytes < 8*r.window); {
			bytes += r.files[0].Length
			if err := r.openNext(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *reader) mostScans() int { return int(min(r.window/scanBytes, maxScans)) }

// openNext opens the next file. A file that is wrong or can't be read, or whose footer needs much memory, waits for its turn.
func (r *reader) openNext() error {
	early := len(r.scans) > 0
	s, err := r.openScan(r.files[0])
	if err != nil && (!early || context.Cause(r.ctx) != nil) {
		return err
	}
	if r.stuck = err != nil || early && r.memory.used > r.memory.share()/16; r.stuck {
		if s != nil {
			return s.file.wrong(s.file.close())
		}
		return nil
	}
	r.files, r.scans = r.files[1:], append(r.scans, s)
	if !s.unplanned() {
		return r.closeIfDone(s)
	}
	if readnotes.WantsUnread(r.ctx) {
		r.noteUnread(s.file)
	}
	if r.names != nil {
		r.names.add(s.file.in.Path, s.file.footer.Root, s.table)
	}
	if remote, ok := s.file.stored.(input.Remote); ok {
		s.file.ahead, s.file.refill, r.window = &r.pages, r.prefetch, remote.Window()
		s.prefetchIndexes(r.window/8, r.sample.oneIn > 1)
	}
	return nil
}

// planGroup plans the next row group of a file.
func (r *reader) planGroup(s *scan) error {
	if s.file.ahead != nil && s.next == s.indexed {
		r.prefetch() // while it waits for the indexes
		s.prefetchIndexes(r.window/8, r.sample.oneIn > 1)
	}
	g, err := s.plan(r.sample)
	if err != nil {
		return g.wrong(err)
	}
	if len(g.runs) == 0 {
		return r.closeIfDone(s)
	}
	g.number = r.number
	r.groups, r.number = append(r.groups, g), r.number+1
	if g.whole = g.bounds != nil; g.whole || s.file.ahead == nil {
		return nil
	}
	columns, others := g.spans(true), g.spans(false)
	g.whole = len(r.groups) <= r.reach() || len(g.open) == 0 || input.Bytes(others...) <= input.Bytes(columns...)/4
	if g.expected = !g.whole && !r.misled && g.likely(); g.whole || g.expected {
		g.whole = true
		columns = append(columns, others...)
	}
	r.pages.Add(s.file.stored, g.number, columns...)
	return nil
}

// reach returns how many row groups, from the current one on, probably have matches. One row says nothing about the next group, and a few
// dozen say enough about all. Of later groups only the columns of the conditions are prefetched, unless the others add little or the estimate
// expects matches.
func (r *reader) reach() int { return r.streak * r.streak }

// matched notes that rows of the current row group match, so that its other columns are needed.
func (r *reader) matched(rows int) {
	if rows == 0 || r.file.ahead == nil {
		return
	}
	r.groups[0].matched, r.streak = true, min(r.streak+rows, maxGroups)
	for _, g := range r.groups[:min(r.reach(), len(r.groups))] {
		if !g.whole && g.scan.file.ahead != nil {
			g.whole = true
			r.pages.Add(g.scan.file.stored, g.number, g.spans(false)...)
		}
	}
	r.pages.Start(r.window)
}

// prefetch releases the pages that were read, and requests the next ones.
func (r *reader) prefetch() {
	if len(r.groups) > 0 && r.groups[0].begun && r.file.ahead != nil {
		r.window = r.file.stored.(input.Remote).Window()
		r.pages.Release(r.file.stored, func(number int, s input.Span) bool {
			needs := func(c *column) bool { return c.stream.pos < s.To && s.From < c.stream.end-maxUnderstatedBytes }
			return number == r.groups[0].number && !slices.ContainsFunc(r.columns, needs)
		})
	}
	r.pages.Start(r.window)
}

// ended releases the pages of a row group that has ended.
func (r *reader) ended(g *group) {
	if !g.matched {
		r.streak, r.misled = 0, r.misled || g.expected
	}
	r.pages.Release(g.scan.file.stored, func(number int, _ input.Span) bool { return number <= g.number })
}

// closeIfDone closes a file that has no more row groups to read.
func (r *reader) closeIfDone(s *scan) error {
	if s.unplanned() || slices.ContainsFunc(r.groups, func(g *group) bool { return g.scan == s }) {
		return nil
	}
	return r.closeFile(s)
}

func (r *reader) closeFile(s *scan) error {
	r.scans = slices.DeleteFunc(r.scans, func(o *scan) bool { return o == s })
	r.read += s.file.read
	return s.file.wrong(s.file.close())
}
