package parquetio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sync/errgroup"

	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
	"fletch/test/seed"
)

// event has columns of 8 bytes that can't be compressed, apart from the first one, which ascends.
type event struct{ Row, Key, A, B, C int64 }

// eventFile returns a file of row groups with a number of rows each, and pages of about 4,000 rows.
func eventFile(t *testing.T, groups, rows int) []byte {
	return eventFileWith(t, groups, rows, func(*event) {}, true)
}

func eventFileWith(t *testing.T, groups, rows int, change func(*event), indexed bool) []byte {
	codec, err := batch.CodecOf[event]()
	if err != nil {
		t.Fatal(err)
	}
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for g := range groups {
		for from := 0; from < rows; from += 4000 {
			var events []event
			for i := from; i < min(from+4000, rows); i++ {
				events = append(events, event{int64(g*rows + i), r.Int64() &^ 1, r.Int64(), r.Int64(), r.Int64()})
				change(&events[len(events)-1])
			}
			b := codec.NewBuilder(memory.DefaultAllocator)
			if err := errors.Join(b.Append(events), w.Write(b.Record())); err != nil {
				t.Fatal(err)
			}
			for _, c := range w.shred.columns {
				c.endPage(w.rows)
			}
		}
		if err := w.endGroup(); err != nil {
			t.Fatal(err)
		}
	}
	if !indexed {
		w.indexes = nil
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out
}

// remoteFiles stores files, and returns their ranges.
func remoteFiles(t *testing.T, d *objecttest.Distant, contents ...[]byte) (files []plan.FileRange) {
	for i, content := range contents {
		key := fmt.Sprintf("%03d", i)
		d.Add(t, key, content)
		o, err := d.Stat(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, plan.FileRange{Path: d.Root + key, Length: o.Size, Size: o.Size, Blocks: true, Stamp: " " + o.Version}) // no options
	}
	return files
}

func eventReader(t *testing.T, shared *footers, split plan.Split, options ...Option) *reader {
	env := &taskEnv{ctx: provider.Expect(t.Context(), split.Files), start: probe.Lazily[[]byte], memory: accountOf(inputtest.Ample()), footers: shared}
	return newReader(env, schemaFor[struct{ A, C int64 }](t), newOptions(options), split)
}

// readEvents returns the numbers of the rows that a reader returns, and closes it.
func readEvents(r *reader) (rows []int64, err error) {
	for {
		rec, err := r.Next()
		if errors.Is(err, io.EOF) {
			return rows, r.Close()
		} else if err != nil {
			return rows, errors.Join(err, r.Close())
		}
		for i := range int(rec.NumRows()) {
			_, row := r.Place(i)
			rows = append(rows, row)
		}
		rec.Release()
	}
}

// TestRemoteCost limits the requests, the round trips in a row, and the bytes: 1.5 times those of the pages that have to be read.
func TestRemoteCost(t *testing.T) {
	small, large, one := eventFile(t, 30, 8000), eventFile(t, 1, 200_000), eventFile(t, 1, 20_000)
	// rare returns a file in which some rows have the key 1. All other keys are 0 or very large.
	rare := func(has func(row int64) bool) [][]byte {
		return [][]byte{eventFileWith(t, 30, 8000, func(e *event) {
			if e.Row%8000 == 0 {
				e.Key = 0
			} else if e.Key |= 1 << 62; has(e.Row) {
				e.Key = 1
			}
		}, true)}
	}
	for _, c := range []struct {
		name            string
		files           [][]byte
		options         []Option
		rows            int
		requests, trips int64
		values          int64 // that are needed
	}{
		{"two columns", [][]byte{small}, nil, 240_000, 61, 3, 2 * 240_000},
		{"half of the rows match", [][]byte{small}, []Option{Where("Key", "<", 1<<62)}, -1, 61, 2, 3 * 240_000},
		{"no row matches", [][]byte{small}, []Option{Where("Key", "=", 1<<62+1)}, 0, 31, 2, 240_000},
		{"two rows of each group match", rare(func(row int64) bool { return row%4000 == 1 }), []Option{Where("Key", "=", 1)}, 60, 91, 5, 3 * 240_000},
		{"four rows of one group match", rare(func(row int64) bool { return row <= 4 }), []Option{Where("Key", "=", 1)}, 4, 63, 3, 240_000 + 16*2*8000},
		{"one row matches", rare(func(row int64) bool { return row == 1 }), []Option{Where("Key", "=", 1)}, 1, 33, 3, 240_000 + 2*8000},
		{"some row groups", [][]byte{small}, []Option{Where("Row", "<", 80_000)}, 80_000, 21, 2, 2 * 80_000},
		{"some pages", [][]byte{large}, []Option{Where("Row", "between", 100_000, 159_999)}, 60_000, 7, 3, 3 * 60_000},
		{"many files", slices.Repeat([][]byte{one}, 100), []Option{Where("Key", "<", 1<<62)}, -1, 350, 8, 3 * 20_000 * 100},
	} {
		test := func(t *testing.T) {
			d := objecttest.NewDistant(t)
			rows, err := readEvents(eventReader(t, nil, plan.Split{Files: remoteFiles(t, d, c.files...)}, c.options...))
			if err != nil || c.rows >= 0 && len(rows) != c.rows {
				t.Errorf("%s: %d rows, want %d; error %v", c.name, len(rows), c.rows, err)
			}
			d.Check(t, c.name, objecttest.Cost{Requests: c.requests, RoundTrips: c.trips, Bytes: c.values * 8 * 3 / 2})
		}
		t.Run(c.name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

// A join's keys count in the estimate, so one round trip fetches all columns if many match, and only the keys if none does.
func TestRemoteCostOfKeys(t *testing.T) {
	content := eventFileWith(t, 30, 8000, func(e *event) { e.A = e.Row % 8000 * 1000 }, true)
	for _, c := range []struct{ step, first, rows, values int64 }{{10, 0, 24_000, 2 * 240_000}, {1_000_000, 1, 0, 240_000}} {
		synctest.Test(t, func(t *testing.T) {
			d, keys := objecttest.NewDistant(t), keyset.New(23)
			for key := c.first; key < 8_000_000; key += c.step {
				if c.rows == 0 || key%1000 != 0 || key%10_000 == 0 {
					keys.Add(key)
				}
			}
			r := eventReader(t, nil, plan.Split{Files: remoteFiles(t, d, content)})
			r.Restrict(onlyKeys(0, keys))
			if rows, err := readEvents(r); err != nil || int64(len(rows)) != c.rows {
				t.Errorf("%d rows, want %d; error %v", len(rows), c.rows, err)
			}
			d.Check(t, fmt.Sprint(c.rows, " rows"), objecttest.Cost{Requests: 61, RoundTrips: 2, Bytes: c.values * 8})
		})
	}
}

// Tasks that divide a row group fetch its bytes once, although without an index each has to pass the pages before its rows.
func TestDividedGroupIsFetchedOnce(t *testing.T) {
	const tasks, rows = 8, 1_100_000 // 4 MiB for each
	for _, indexed := range []bool{false, true} {
		content := eventFileWith(t, 1, rows, func(*event) {}, indexed)
		for _, atOnce := range []int{1, tasks} {
			synctest.Test(t, func(t *testing.T) {
				d := objecttest.NewDistant(t)
				in := remoteFiles(t, d, content)[0]
				var running errgroup.Group
				running.SetLimit(atOnce)
				var readers []*reader
				for i := range int64(tasks) {
					in.Offset, in.Length = in.Size*i/tasks, in.Size*(i+1)/tasks-in.Size*i/tasks
					readers = append(readers, eventReader(t, nil, plan.Split{Files: []plan.FileRange{in}}))
				}
				got := make([][]int64, tasks)
				for i, r := range readers {
					running.Go(func() (err error) { got[i], err = readEvents(r); return err })
				}
				err := running.Wait()
				if all := slices.Concat(got...); err != nil || len(all) != rows || !slices.IsSorted(all) {
					t.Errorf("%d rows, want %d in order; error %v", len(all), rows, err)
				}
				d.Check(t, fmt.Sprint(indexed, atOnce), objecttest.Cost{Requests: 50, RoundTrips: int64(4 * tasks / atOnce), Bytes: 2 * 8 * rows * 11 / 10})
			})
		}
	}
}

// TestRemoteRows reads random ranges, samples and selections from a store and from memory.
func TestRemoteRows(t *testing.T) {
	contents := [][]byte{eventFile(t, 12, 5000), eventFile(t, 0, 0), eventFile(t, 1, 300_000)}
	r := seed.Rand(t)
	synctest.Test(t, func(t *testing.T) {
		remote := remoteFiles(t, objecttest.NewDistant(t), contents...)
		var near []plan.FileRange
		for i, content := range contents {
			near = append(near, storagetest.Put(fmt.Sprint("events", i), content))
		}
		for range 30 {
			from := r.Int64N(100_000)
			options := []Option{Where("Row", ">=", from), Where("Key", "<", 1<<(48+r.IntN(15))), AnyOf(Where("Row", "<", 3000), Where("Row", ">", 2*from))}
			options = slices.DeleteFunc(options, func(Option) bool { return r.IntN(2) == 0 })
			for i := range remote {
				offset := r.Int64N(remote[i].Size) * r.Int64N(2)
				length := 1 + r.Int64N(remote[i].Size-offset)
				remote[i].Offset, remote[i].Length, near[i].Offset, near[i].Length = offset, length, offset, length
			}
			oneIn := r.IntN(4)
			want, wantErr := readEvents(eventReader(t, nil, plan.Split{Files: near, OneIn: oneIn}, options...))
			got, err := readEvents(eventReader(t, newFooters(), plan.Split{Files: remote, OneIn: oneIn}, options...))
			if err := errors.Join(wantErr, err); err != nil || !slices.Equal(got, want) {
				t.Fatalf("%v: %d rows, want %d; error %v", remote, len(got), len(want), err)
			}
		}
	})
}

// A file that is opened early fails only when it is its turn.
func TestRemoteErrorsKeepTheirOrder(t *testing.T) {
	good := eventFile(t, 2, 100)
	synctest.Test(t, func(t *testing.T) {
		files := remoteFiles(t, objecttest.NewDistant(t), good, good, good[:len(good)-1], good)
		rows, err := readEvents(eventReader(t, nil, plan.Split{Files: files}))
		if len(rows) != 400 || err == nil || !strings.Contains(err.Error(), files[2].Path) {
			t.Errorf("%d rows, then the error %v", len(rows), err)
		}
	})
}

var (
	errForbidden     = errors.New("forbidden")
	forbiddingStores atomic.Int32
)

// forbidding is a provider with one file, which fails after a number of reads.
type forbidding struct {
	provider.Provider
	*bytes.Reader
	reads int
}

func (f *forbidding) Open(context.Context, string) (provider.File, error) { return f, nil }

func (f *forbidding) Close() error { return nil }

func (f *forbidding) ReadAt(p []byte, at int64) (int, error) {
	if f.reads--; f.reads < 0 {
		return 0, errForbidden
	}
	return f.Reader.ReadAt(p, at)
}

// A store's errors also wait for their turn, so a reader that stops early does not see them.
func TestStorageErrorsKeepTheirOrder(t *testing.T) {
	good := eventFile(t, 1, 20_000)
	for name, reads := range map[string]int{"footer": 0, "index": 1} {
		test := func(t *testing.T) {
			files := remoteFiles(t, objecttest.NewDistant(t), good, good, good)
			scheme := fmt.Sprint("forbidding", forbiddingStores.Add(1))
			provider.Register(scheme, &forbidding{Reader: bytes.NewReader(good), reads: reads})
			files[1].Path, files[1].Stamp = scheme+"://file", ""
			rows, err := readEvents(eventReader(t, nil, plan.Split{Files: files}, Where("Row", ">=", 10_000)))
			if len(rows) != 10_000 || !errors.Is(err, errForbidden) {
				t.Errorf("%d rows, then the error %v", len(rows), err)
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

// The tasks that divide a file use one footer, even if it is larger than what the store keeps.
func TestFooterIsShared(t *testing.T) {
	const tasks = 8
	content := eventFile(t, 400, 50)
	synctest.Test(t, func(t *testing.T) {
		d, shared := objecttest.NewDistant(t), newFooters()
		in := remoteFiles(t, d, content)[0]
		in.Length = 1
		scans := make(chan *scan, tasks)
		for range tasks {
			go func() {
				s, err := eventReader(t, shared, plan.Split{}).openScan(in)
				if err != nil {
					t.Error(err)
				}
				scans <- s
			}()
		}
		first := <-scans
		defer first.file.close()
		for range tasks - 1 {
			s := <-scans
			if s.file.footer != first.file.footer || s.file.held != first.file.held || s.table == nil {
				t.Error("a task has its own footer, does not count it, or has not found its columns")
			}
			s.file.close()
		}
		d.Check(t, "the footer", objecttest.Cost{Requests: 2, RoundTrips: 2, Bytes: in.Size})
	})
}

// An object without a version may have been replaced by one of the same size.
func TestFooterWithoutVersionIsNotShared(t *testing.T) {
	content := eventFile(t, 2, 50)
	synctest.Test(t, func(t *testing.T) {
		in, shared := remoteFiles(t, objecttest.NewDistant(t), content)[0], newFooters()
		in.Length, in.Stamp = 1, " "
		if _, err := readEvents(eventReader(t, shared, plan.Split{Files: []plan.FileRange{in}})); err != nil || len(shared.byFile) > 0 {
			t.Errorf("%d footers are shared; error %v", len(shared.byFile), err)
		}
	})
}

// Without an index, the last task of a row group passes the earlier pages of one column after the other. They are twice the window.
func TestSkippedPagesArePrefetched(t *testing.T) {
	const rows = 1_100_000
	content := eventFileWith(t, 1, rows, func(*event) {}, false)
	synctest.Test(t, func(t *testing.T) {
		d := objecttest.NewDistant(t)
		in := remoteFiles(t, d, content)[0]
		in.Offset, in.Length = in.Size*7/8, in.Size-in.Size*7/8
		got, err := readEvents(eventReader(t, nil, plan.Split{Files: []plan.FileRange{in}}, Where("Key", "<", 1<<62), Where("B", "<", 1<<62)))
		if err != nil || len(got) == 0 || got[0] < rows*3/4 {
			t.Errorf("%d rows, want some of the last; error %v", len(got), err)
		}
		d.Check(t, "the last task", objecttest.Cost{Requests: 30, RoundTrips: 5, Bytes: 4 * 8 * rows * 11 / 10})
	})
}
