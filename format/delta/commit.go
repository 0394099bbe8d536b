package delta

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/internal/base/text/units"
)

const (
	maxLineBytes = 16 << 20
	// Commits are fetched in parallel, in groups of at most this number and size. A larger commit is streamed.
	maxFetches    = 32
	maxFetchBytes = 16 << 20
)

// errFound ends a search of the log early.
var errFound = errors.New("found")

// eachCommit visits commits in the given order, with their content unless they are large.
func eachCommit(ctx context.Context, store table.Store, commits []logFile, visit func(logFile) error) error {
	for len(commits) > 0 {
		group, err := fetchGroup(ctx, store, commits[:min(len(commits), maxFetches)])
		if err != nil {
			return err
		}
		for _, f := range group {
			if err := visit(f); err != nil {
				return err
			}
		}
		commits = commits[len(group):]
	}
	return nil
}

// fetchGroup returns one or more of the first commits.
func fetchGroup(ctx context.Context, store table.Store, commits []logFile) ([]logFile, error) {
	fetches, ctx := errgroup.WithContext(ctx)
	group := slices.Clone(commits)
	var size int64
	for i, f := range group {
		if size += f.size; size > maxFetchBytes {
			return group[:max(i, 1)], fetches.Wait()
		}
		if f.content == nil {
			fetches.Go(func() (err error) {
				group[i].content, err = store.ReadAll(ctx, f.location, f.size, maxFetchBytes)
				return err
			})
		}
	}
	return group, fetches.Wait()
}

// readJSON visits the actions of a JSON file. If there are any words, it decodes only the lines that contain one.
func readJSON[T any](ctx context.Context, store table.Store, f logFile, visit func(*T) error, words ...string) error {
	var in io.Reader = bytes.NewReader(f.content)
	if f.content == nil {
		file, err := store.Open(ctx, f.location, f.size)
		if err != nil {
			return err
		}
		defer file.Close()
		in = io.NewSectionReader(file, 0, file.Size())
	}
	lines, empty := bufio.NewScanner(in), true
	lines.Buffer(make([]byte, min(f.size+1, 1<<20)), maxLineBytes)
	for n := 1; lines.Scan() && lines.Err() == nil; n++ { // a failed read leaves half a line, which is no damage
		line := bytes.TrimSpace(lines.Bytes())
		empty = empty && len(line) == 0
		inLine := func(word string) bool { return bytes.Contains(line, []byte(word)) }
		if len(line) == 0 || len(words) > 0 && !slices.ContainsFunc(words, inLine) {
			continue
		}
		var a T
		if err := decodeLine(line, &a); err != nil {
			return f.explain(damaged("line %d: %w", n, err))
		}
		if err := cmp.Or(visit(&a), ctx.Err()); err != nil {
			return f.explain(err)
		}
	}
	err := lines.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = damaged("a line has more than %s", units.Memory(maxLineBytes))
	} else if err == nil && empty {
		err = damaged("the file is empty")
	}
	return f.explain(err)
}

// readCommit visits all actions of a commit. A commit that is cut at the end of a line is still valid JSON. Only
// Fletch's own are known to count exactly the files that they add.
func readCommit(ctx context.Context, store table.Store, f logFile, visit func(*action) error) error {
	var added, counted int64
	err := readJSON(ctx, store, f, func(a *action) error {
		if a.Add != nil {
			added++
		} else if info := a.CommitInfo; info != nil && info.EngineInfo == engineName {
			counted = numberOr(info.OperationMetrics["numFiles"], 0)
		}
		return visit(a)
	})
	if err == nil && added < counted {
		return f.explain(damaged("it adds %d of its %d files", added, counted))
	}
	return err
}

// explain adds the file's name to an error, which may be nil.
func (f logFile) explain(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", path.Base(f.location), err)
}

func infoOf(ctx context.Context, store table.Store, f logFile) (info commitInfo, _ error) {
	err := readJSON(ctx, store, f, func(a *action) error {
		if info = orZero(a.CommitInfo); a.CommitInfo != nil {
			return errFound
		}
		return nil
	}, "commitInfo")
	return info, table.Ignore(err, errFound)
}

func commitTime(ctx context.Context, store table.Store, f logFile) (time.Time, error) {
	info, err := infoOf(ctx, store, f)
	if millis := cmp.Or(info.InCommitTimestamp, info.Timestamp); err != nil || millis != 0 {
		return time.UnixMilli(millis), err
	}
	return time.Time{}, table.Errorf("commit %d does not record its time: select a version by its number", f.version)
}
