package shuffle

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine/coro"
	"fletch/fault"
)

// wantOver checks the error of a Reader whose worker's epoch has ended.
func wantOver(t *testing.T, err error) {
	t.Helper()
	lost, ok := errors.AsType[*LostError](err)
	if !ok || !slices.Equal(lost.Attempts, []string{"a", "b"}) || fault.ClassOf(err) != fault.FetchFailed || !errors.Is(err, errEpochEnded) ||
		!strings.Contains(err.Error(), "worker there:1: ") {
		t.Errorf("error is %v of class %v, want a loss of a and b", err, fault.ClassOf(err))
	}
}

// in returns the producers as held in an epoch.
func (f *remoteFixture) in(epoch uint64) []Producer {
	list := slices.Clone(f.producers)
	for i := range list {
		list[i].Epoch = epoch
	}
	return list
}

// A Reader ends at once when its worker is declared lost, whatever it waits for.
func TestEpochEnds(t *testing.T) {
	for name, reply := range waits {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newRemoteFixture(t)
				f.fake.reply = reply
				f.reader.SetEpochs([]uint64{5, 3}, 5)
				start := time.Now()
				c := f.sched.Spawn(coro.Spec{Name: "reader"}, func(c *coro.Coroutine) error {
					_, err := readFrom(c, f.reader, f.in(3), 0, 1)
					return err
				})
				synctest.Wait()
				f.reader.SetEpochs([]uint64{5, 6}, 6)
				<-c.Done()
				wantOver(t, c.Err())
				if took := time.Since(start); took != 0 {
					t.Errorf("it took %v", took)
				}
				queries := len(f.fake.queries)
				wantOver(t, f.sched.run(func(c *coro.Coroutine) error {
					_, err := readFrom(c, f.reader, f.in(3), 0, 1)
					return err
				}))
				if len(f.fake.queries) != queries {
					t.Error("a worker was asked for what is known to be lost")
				}
			})
		})
	}
}

// A Reader that waits for one worker ends when another is lost that it has not come to yet.
func TestEpochOfAnotherWorkerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newRemoteFixture(t)
		f.fake.reply = func(int, Query, []byte) (io.Reader, error) { return errReader{errStuck}, nil }
		producers := append([]Producer{{Attempt: "a", Worker: "here:1", Epoch: 4}}, f.in(3)...)
		c := f.sched.Spawn(coro.Spec{Name: "reader"}, func(c *coro.Coroutine) error {
			_, err := readFrom(c, f.reader, producers, 0, 1)
			return err
		})
		synctest.Wait()
		f.reader.SetEpochs([]uint64{4, 5}, 5)
		<-c.Done()
		wantOver(t, c.Err())
	})
}

// The end of an epoch does not affect a Reader that has fetched all of its outputs. Unknown epochs have no effect either.
func TestEpochsThatDoNotMatter(t *testing.T) {
	f := newRemoteFixture(t)
	want := slices.Concat(of(f.rows, 0), of(f.rows, 0))
	for name, test := range map[string]struct {
		epoch    uint64
		standing []uint64
	}{
		"all has come": {3, []uint64{4}},
		"none":         {0, nil},
		"the latest":   {4, nil},
		"a later one":  {9, nil},
		"it stands":    {3, []uint64{4, 3}},
	} {
		f.reader.SetEpochs(nil, 0)
		err := f.sched.run(func(c *coro.Coroutine) error {
			r := f.reader.NewReader(c, f.in(test.epoch), 1, pairs, 0, 1)
			defer r.Close()
			first, err := r.Next()
			if err != nil {
				return err
			}
			defer first.Release()
			f.reader.SetEpochs(test.standing, 4)
			got, err := drain(r)
			if err == nil && !slices.Equal(got, want[first.NumRows():]) {
				t.Errorf("%s: read %v", name, got)
			}
			return err
		})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// For damaged data the reader needs the worker again, even if everything had arrived. If the worker is lost by then, the reader does not
// wait for it.
func TestEpochEndsDuringRefetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newRemoteFixture(t)
		f.fake.intact = func(string, int) error {
			f.reader.SetEpochs([]uint64{4}, 4)
			return nil
		}
		start := time.Now()
		for at := range f.length(t) {
			f.fake.reply = flip(at, 1)
			f.reader.SetEpochs(nil, 0)
			wantOver(t, f.sched.run(func(c *coro.Coroutine) error {
				_, err := readFrom(c, f.reader, f.in(3), 0, remotePartitions)
				return err
			}))
			synctest.Wait() // for what the reader had under way
		}
		if took := time.Since(start); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}
