package delta

import (
	"context"

	"fletch/fault"
	"fletch/format/internal/table"
)

// revised is table.Snapshot.Revised.
func (s *snapshot) revised(ctx context.Context) (*table.Snapshot, error) {
	latest, err := s.log.snapshot(ctx, s.log.latest, s.zone)
	if err != nil {
		return nil, err
	}
	if latest.tableID != s.tableID {
		return nil, fault.Stopf("the run has read %s, but the table was replaced since", s)
	}
	scan := func(ctx context.Context, out *table.Scan) error {
		scanner := newScanner(latest, out)
		scanner.until = s.version
		return scanner.run(ctx, false)
	}
	return &table.Snapshot{
		ID: s.String(), Schema: latest.schema.Schema, Store: s.log.store, Scan: scan, Mark: s.mark,
	}, nil
}

// scanAllRevised adds all files of an earlier version, or those that redos have put in their place.
func (s *scanner) scanAllRevised(ctx context.Context) error {
	base, err := s.log.segment(s.until)
	if err != nil {
		return err
	}
	commits, err := s.log.between(s.until+1, s.version)
	if err != nil {
		return s.scan.Lost(err.Error())
	}
	f := &follower{target: s, scan: s.scan, known: newFileSet(s.log.store)}
	all := &effect{version: s.until}
	err = f.start(ctx, base, s.until, func(a *fileAction) error { return f.noteRows(all, a) })
	if err == nil {
		err = f.apply(table.Commit{Effect: table.Appends, Added: all.added}, all.files)
	}
	if err != nil {
		return err
	}
	return eachCommit(ctx, s.log.store, commits, func(commit logFile) error { return f.follow(ctx, commit) })
}
