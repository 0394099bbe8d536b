package delta

import (
	"context"
	"fmt"

	"fletch/format/internal/table"
)

// scanAppended adds the files that were appended after Scan.Since.
func (s *scanner) scanAppended(ctx context.Context) (err error) {
	scan := s.scan
	since, ok := parsePosition(scan.Since)
	switch {
	case !ok || since.tableID != s.tableID:
		return scan.Lost("this is another table, with the ID " + s.tableID)
	case since.version > s.log.latest:
		return scan.Lost(fmt.Sprint("the log now ends with version ", s.log.latest))
	case since.version > s.until:
		return scan.Behind(fmt.Sprint("version ", s.until))
	}
	if err := s.checkMark(ctx, scan, since.version); err != nil || since.version == s.until {
		return err
	}
	l := s.log
	if _, expired := l.segment(since.version); expired != nil { // or the listing begins after it
		if l, err = listLog(ctx, l.store, ""); err != nil {
			return err
		}
	}
	commits, err := l.between(since.version+1, s.version)
	if err != nil {
		return scan.Lost(err.Error())
	}
	f := &follower{target: s, scan: scan, known: newFileSet(l.store)}
	if base, expired := l.segment(since.version); expired == nil {
		observe := func(a *fileAction) error {
			s.times.observe(a)
			return nil
		}
		if err := f.start(ctx, base, since.version, observe); err != nil {
			return err
		}
	}
	return eachCommit(ctx, l.store, commits, func(commit logFile) error { return f.follow(ctx, commit) })
}

// follower goes through the commits after a position, from the oldest on. The version at the position itself may have expired. Then it starts
// without that version's header and files.
type follower struct {
	target   *scanner
	scan     *table.Scan
	header   header
	known    *fileSet // all files so far
	appended bool     // there are new rows, which each later schema must be able to read
}

// start reads the version at the position, and visits its files. Without these, a file that is added a second time
// would pass for new rows.
func (f *follower) start(ctx context.Context, base *segment, version int64, visit func(*fileAction) error) (err error) {
	if f.header, err = base.header(ctx, nil); err != nil {
		return err
	}
	if err := f.header.Protocol.check(); err != nil {
		return err
	}
	return base.replay(ctx, nil, func(a *fileAction) error {
		if _, err := f.known.add(a, version); err != nil {
			return err
		}
		return visit(a)
	})
}

func (f *follower) follow(ctx context.Context, commit logFile) error {
	e := &effect{version: commit.version, later: commit.version > f.target.until}
	if err := readCommit(ctx, f.target.log.store, commit, func(a *action) error { return f.note(e, a) }); err != nil {
		return err
	}
	c := e.commit()
	if err := f.evolve(e, c.Name); err != nil {
		return err
	}
	return f.apply(c, e.files)
}

// apply adds the new files of a commit, if the scan wants them.
func (f *follower) apply(c table.Commit, files []table.File) error {
	if add, err := f.scan.Follow(c); !add {
		return err
	}
	f.appended = f.appended || len(c.Added) > 0
	for _, file := range files {
		if err := f.scan.Add(file); err != nil {
			return err
		}
	}
	return nil
}

func (f *follower) note(e *effect, a *action) error {
	if e.header = a.over(e.header); a.CommitInfo != nil {
		e.info = *a.CommitInfo
	}
	if a.Remove != nil {
		e.changes = e.changes || a.Remove.changesData()
		if err := f.noteLocation(&e.removed, a.Remove); err != nil {
			return err
		}
	}
	if a.Add == nil {
		return nil
	}
	isNew, err := f.known.add(a.Add, e.version)
	if err != nil {
		return err
	}
	if !a.Add.changesData() {
		return f.noteLocation(&e.copies, a.Add)
	}
	e.changes = e.changes || !isNew || a.Add.DeletionVector != nil
	return f.noteRows(e, a.Add)
}

// noteRows notes a file with new rows.
func (f *follower) noteRows(e *effect, a *fileAction) error {
	unwanted := e.later && !e.info.isRedo() // Fletch writes the commitInfo first
	if err := f.noteLocation(&e.added, a); err != nil || unwanted {
		return err
	}
	return f.target.offer(a, func(file table.File) error {
		e.files = append(e.files, file)
		return nil
	})
}

func (f *follower) noteLocation(list *[]string, a *fileAction) error {
	location, err := locate(f.target.log.store.Root, a.Path)
	*list = append(*list, location)
	return err
}

// evolve applies the protocol and the metadata of a commit.
func (f *follower) evolve(e *effect, commit string) error {
	old := f.header
	if f.header = e.over(old); e.Protocol != nil {
		if err := e.Protocol.check(); err != nil {
			return fmt.Errorf("%s: %w", commit, err)
		}
	}
	if e.Metadata == nil || !f.appended {
		return nil
	}
	if old.Protocol == nil || old.Metadata == nil {
		return f.scan.Lost("the schema before " + commit + " has expired")
	}
	before, err := newSchema(old)
	if err != nil {
		return err
	}
	after, err := newSchema(f.header)
	if err == nil && !after.readsFilesOf(before, len(e.removed) > 0) {
		return f.scan.Lost(commit + " has replaced the schema or the partitioning")
	}
	return err
}

// effect is what one commit does.
type effect struct {
	header
	version int64
	later   bool // see table.Commit
	info    commitInfo

	files   []table.File // with new rows that may match
	added   []string     // the locations of all files with new rows
	copies  []string     // those of the other files that it adds
	removed []string
	changes bool // it changes or deletes rows
}

func (e *effect) commit() table.Commit {
	version, adds, removes := fmt.Sprint("version ", e.version), len(e.added) > 0, len(e.removed) > 0
	c := table.Commit{Name: e.info.name(e.version), Later: e.later, Added: e.added, Removed: e.removed}
	// Rows that replace a file, or that RESTORE brings back, may have been read before.
	repeats := adds && (removes || e.info.Operation == "RESTORE")
	switch p := e.info.OperationParameters; {
	case e.info.isRedo() && removes:
		c.Effect, c.Name = table.Redoes, table.RedoName(version, p[jobParameter], p[runParameter], e.info.Timestamp)
	case e.changes || repeats:
		c.Effect = table.Changes
	case !adds:
		c.Effect, c.Added = table.Compacts, e.copies
	}
	return c
}
