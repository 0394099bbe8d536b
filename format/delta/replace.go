package delta

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

func (h head) LiveFiles(ctx context.Context) (files []tablesink.LiveFile, _ error) {
	times := newSurvey(h.snapshot).times
	err := h.segment.replay(ctx, nil, func(a *fileAction) error {
		constants, _ := times.constants(a)
		var values []table.Value
		for _, c := range constants {
			values = append(values, c.Value)
		}
		location, err := locate(h.log.store.Root, a.Path)
		files = append(files, tablesink.LiveFile{
			Location: location, Partition: table.Key(values), HasDeletes: a.DeletionVector != nil,
		})
		return err
	})
	return files, err
}

// replaces reports whether the commit removes the rows of a file.
func (s *successor) replaces(a *fileAction) (bool, error) {
	switch {
	case s.Mode == tablesink.Replace || s.Removes[path.Base(a.Path)]:
		return true, nil
	case s.Mode == tablesink.Append:
		return false, nil
	}
	s.survey.times.observe(a)
	constants, doubts := s.survey.times.constants(a)
	var values []table.Value
	for _, c := range constants {
		if values = append(values, c.Value); c.Value != nil && len(c.Value) == 0 {
			return false, damaged("the file %.200q has an invalid partition value", a.Path)
		}
	}
	key := table.Key(values)
	if s.doubted == nil && len(doubts) > 0 && !s.weighed[key] {
		if s.weighed[key] = true; !doubts[0].twice || s.dependsOn(doubts, values) {
			s.doubted = &doubts[0]
		}
	}
	return s.replaced[key], nil
}

// dependsOn reports whether the commit replaces some of the partitions that a file may belong to, but not all.
func (s *successor) dependsOn(doubts []doubt, values []table.Value) bool {
	possible := func(partition []table.Value) bool {
		for i, f := range s.schema.partitions {
			k := slices.IndexFunc(doubts, func(d doubt) bool { return d.column == f })
			if k < 0 && !bytes.Equal(partition[i], values[i]) || k >= 0 && !doubts[k].allows(partition[i]) {
				return false
			}
		}
		return true
	}
	replaced := map[string]bool{}
	for _, f := range s.Files {
		if key := table.Key(f.Partition); s.replaced[key] && possible(f.Partition) {
			replaced[key] = true
		}
	}
	return len(replaced) > 0 && len(replaced) < 1<<len(doubts)
}

// checkUnchanged returns a conflict if other writers have changed the rows that the commit removes. A compaction is
// no change.
func (s *successor) checkUnchanged(ctx context.Context) error {
	since, _ := parsePosition(s.Since)
	commits, err := s.commitsAfter(ctx, since.version, s.version)
	if err != nil || commits == nil && since.version != s.version {
		return cmp.Or(err, s.Overtaken("or around versions that have expired"))
	}
	return eachCommit(ctx, s.log.store, commits, func(f logFile) error {
		changed, superseded := false, false
		err := readJSON(ctx, s.log.store, f, func(a *action) (err error) {
			if info := a.CommitInfo; info != nil {
				superseded = s.Blind && info.isOwnOverwrite() && !info.isRedo()
			} else if file := cmp.Or(a.Add, a.Remove); file != nil && file.changesData() && !changed {
				changed, err = s.replaces(file)
				changed = changed || len(file.PartitionValues) == 0 // a remove action need not have them
			}
			return err
		})
		if err == nil && changed && !superseded {
			return s.Overtaken(fmt.Sprint("version ", f.version))
		}
		return err
	})
}

func (s *successor) removeFiles(ctx context.Context) error {
	return s.segment.replay(ctx, nil, func(a *fileAction) error {
		replaced, err := s.replaces(a)
		if replaced {
			s.draft.add(record{Remove: &removeRecord{
				Path: a.Path, DeletionTimestamp: &s.now, DataChange: true, ExtendedFileMetadata: new(true),
				PartitionValues: orEmpty(a.PartitionValues), Size: &a.Size, DeletionVector: a.DeletionVector,
				BaseRowID: a.BaseRowID, DefaultRowCommitVersion: a.DefaultRowCommitVersion,
			}})
		}
		return err
	})
}

// checkZone refuses a commit that may remove the wrong partitions. The error is a conflict, so that the next
// run, which may have other records, does not try to complete this commit.
func (s *successor) checkZone() error {
	switch d := s.doubted; {
	case d == nil:
		return nil
	case d.twice:
		return fmt.Errorf("%w with rows of both times, or after deleting that partition", tablesink.Conflict("%v", d))
	default:
		return fmt.Errorf("%w with %s", tablesink.Conflict("%s", s.survey.times.explain(d)), zoneAdvice(writeZone))
	}
}
