package saved

import (
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/provider"
)

// stepped calls a function before and after each operation of a folder, and between the files of a listing. Its error ends the operation.
type stepped struct {
	provider.Folder
	step func() error
}

func (f stepped) around(do func() error) error {
	if err := f.step(); err != nil {
		return err
	}
	return errors.Join(do(), f.step())
}

func (f stepped) List(ctx context.Context, prefix string, wanted func(string) bool) iter.Seq2[provider.Info, error] {
	return func(yield func(provider.Info, error) bool) {
		for file, err := range f.Folder.List(ctx, prefix, wanted) {
			if !yield(file, errors.Join(err, f.step())) {
				return
			}
		}
	}
}

func (f stepped) Get(ctx context.Context, file provider.Info) (content []byte, err error) {
	return content, f.around(func() error {
		content, err = f.Folder.Get(ctx, file)
		return err
	})
}

func (f stepped) Put(ctx context.Context, name string, content []byte) error {
	return f.around(func() error { return f.Folder.Put(ctx, name, content) })
}

func (f stepped) Delete(ctx context.Context, names ...string) error {
	for _, name := range names {
		if err := f.around(func() error { return f.Folder.Delete(ctx, name) }); err != nil {
			return err
		}
	}
	return nil
}

// atEachStep calls try with a new root for each of the steps that it takes. at wraps a Store so that it calls event at that step.
func atEachStep(t *testing.T, try func(t *testing.T, root string, at func(s *Store, event func() error))) {
	for name, newRoot := range map[string]func() string{"directory": t.TempDir, "bucket": func() string { _, root := newBucket(); return root }} {
		t.Run(name, func(t *testing.T) {
			for n, reached := 0, true; reached; n++ {
				var mu sync.Mutex
				var err error
				steps := 0
				try(t, newRoot(), func(s *Store, event func() error) {
					s.folder = stepped{s.folder, func() error {
						mu.Lock()
						defer mu.Unlock()
						if steps++; steps == n+1 {
							err = event()
						}
						return err
					}}
				})
				reached = steps > n
			}
		})
	}
}

func hasAll(t *testing.T, found []int, n int) {
	t.Helper()
	if found = slices.Compact(found); len(found) < n || !slices.Equal(found[:n], upTo(n)) {
		t.Errorf("%d results were saved, and %v found", n, found)
	}
}

func TestCrashLosesNothing(t *testing.T) {
	crash := errors.New("crash")
	atEachStep(t, func(t *testing.T, root string, at func(*Store, func() error)) {
		s := open(t, root)
		crashed := false
		at(s, func() error { crashed = true; return crash })
		saved := 0
		var err error
		for saved < fanIn+1 && err == nil {
			if err = s.Save(t.Context(), recordOf(saved, "answer")); err == nil {
				saved++
			}
		}
		if err == nil {
			err = s.Close(t.Context())
		}
		if errors.Is(err, crash) != crashed {
			t.Errorf("crashed is %t, and the error %v", crashed, err)
		}
		hasAll(t, requests(t, open(t, root)), saved)
	})
}

func TestReaderFollowsMerges(t *testing.T) {
	atEachStep(t, func(t *testing.T, root string, at func(*Store, func() error)) {
		reader, writer := open(t, root), open(t, root)
		saveEach(t, writer, 0, fanIn+3)
		at(reader, func() error { return writer.Close(t.Context()) })
		hasAll(t, requests(t, reader), fanIn+3)
	})
}

// Both merge the same segments, and so write the same bytes.
func TestTwoMergersLoseNothing(t *testing.T) {
	atEachStep(t, func(t *testing.T, root string, at func(*Store, func() error)) {
		first, second := open(t, root), open(t, root)
		saveEach(t, first, 0, 3)
		second.small[0] = slices.Clone(first.small[0])
		at(first, func() error { return second.Close(t.Context()) })
		check(t, first.Close(t.Context()))
		hasAll(t, requests(t, first), 3)
	})
}

// Readers choose the oldest answer, so a merge must keep all that differ.
func TestMergeDropsOnlyCopies(t *testing.T) {
	s := open(t, t.TempDir())
	first := result[string]{keyOf(0), time.Unix(100, 0).UTC(), 0, "first"}
	second := result[string]{keyOf(0), time.Unix(100, 1).UTC(), 0, "second"}
	for _, row := range []result[string]{second, first, second, first} {
		check(t, s.Save(t.Context(), batchOf(row)))
	}
	check(t, s.Close(t.Context()))
	if rows := must(drain[string](s.Read(t.Context(), all))); len(rows) != 2 || rows[0].Result == rows[1].Result {
		t.Errorf("the merged rows are %v", rows)
	}
}

func TestConcurrentJobs(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		const writers, each = 4, 60
		var saved [writers]atomic.Int64
		var jobs, readers sync.WaitGroup
		var ended atomic.Bool
		for w := range writers {
			jobs.Go(func() {
				for job := range each / 10 {
					s := must(Open(t.Context(), configOf[string](t, root)))
					var err error
					for i := range 10 {
						err = errors.Join(err, s.Save(t.Context(), recordOf(w*each+job*10+i, "answer")))
						saved[w].Add(1)
					}
					if job%2 == 0 {
						err = errors.Join(err, s.Close(t.Context()))
					}
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		for range 2 {
			readers.Go(func() {
				for last := false; !last; {
					last = ended.Load()
					var want []int64
					for w := range int64(writers) {
						for i := range saved[w].Load() {
							want = append(want, w*each+i)
						}
					}
					found := map[int64]bool{}
					for _, row := range must(drain[string](must(Open(t.Context(), configOf[string](t, root))).Read(t.Context(), all))) {
						found[row.Request] = true
					}
					if missing := slices.DeleteFunc(want, func(i int64) bool { return found[i] }); len(missing) > 0 {
						t.Errorf("%v are missing", missing)
					}
				}
			})
		}
		jobs.Wait()
		ended.Store(true)
		readers.Wait()
	})
}

// Jobs that start together merge the same segments. Their copies must not be copied again at each level.
func TestJobsInStepDoNotMultiplyRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rounds, jobs = 12, 4
		bucket, root := newBucket()
		bucket.Fail = func(_, _ string) error { time.Sleep(50 * time.Millisecond); return nil }
		for round := range rounds {
			var running sync.WaitGroup
			for job := range jobs {
				running.Go(func() {
					s := must(Open(t.Context(), configOf[string](t, root)))
					if err := s.Save(t.Context(), recordOf(round*jobs+job, "answer")); err != nil {
						t.Error(err)
					}
				})
			}
			running.Wait()
		}
		found := requests(t, open(t, root))
		if len(found) > jobs*rounds*jobs*2 { // each job may have a copy at two levels
			t.Errorf("%d results take %d rows", rounds*jobs, len(found))
		}
		hasAll(t, found, rounds*jobs)
	})
}
