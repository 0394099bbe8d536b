package shuffle

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine/coro"
	"fletch/internal/base/sys/machine"
)

// paced is a body whose reads take time.
type paced struct {
	io.Reader
	pause func(bytes int) time.Duration
}

func (p paced) Read(b []byte) (int, error) {
	n, err := p.Reader.Read(b)
	time.Sleep(p.pause(n))
	return n, err
}

// A reader asks for compression while the network is slow. Busy cores, which delay it as much in all, are no reason.
func TestSlowNetworkIsCompressed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newRemoteFixture(t)
		f.fake.store.config.FrameBytes, f.fake.store.config.BufferBytes = 0, 0
		all := slices.Repeat([]row{{key: strings.Repeat("x", 64<<10)}}, 32)
		if err := f.sched.run(func(c *coro.Coroutine) error {
			_, err := write(c, f.fake.store, "large", all, 1, 1)
			return err
		}); err != nil {
			t.Fatal(err)
		}
		pieces := 0
		for _, test := range []struct {
			name        string
			pause       func(bytes int) time.Duration
			least, most float64 // share of compressed requests
		}{
			{"busy cores", func(int) time.Duration { pieces++; return time.Duration(pieces%8/7) * 20 * time.Millisecond }, 0, 0},
			{"1 Gbit/s", func(n int) time.Duration { return time.Duration(8 * n) }, 0.8, 0.95},
			{"10 Gbit/s", func(n int) time.Duration { return time.Duration(8 * n / 10) }, 0, 0.4},
			{"still 10 Gbit/s", func(n int) time.Duration { return time.Duration(8 * n / 10) }, 0, 0},
		} {
			f.fake.queries = nil
			f.fake.reply = func(_ int, _ Query, b []byte) (io.Reader, error) { return paced{bytes.NewReader(b), test.pause}, nil }
			for range 32 {
				if err := f.sched.run(func(c *coro.Coroutine) error {
					r := f.reader.NewReader(c, []Producer{{Attempt: "large", Worker: "there:1"}}, 1, pairs, 0, 1)
					_, err := drain(r)
					return err
				}); err != nil {
					t.Fatal(err)
				}
			}
			total := float64(len(f.fake.queries))
			share := float64(len(slices.DeleteFunc(f.fake.queries, func(q Query) bool { return !q.Compress }))) / total
			if share < test.least || share > test.most {
				t.Errorf("%s: %.2f of the requests are compressed, want %v to %v", test.name, share, test.least, test.most)
			}
		}
	})
}

func TestIOWait(t *testing.T) {
	before := machine.IOWait()
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		t.Fatal(err)
	}
	if want, err := time.ParseDuration(strings.Fields(string(stat))[5] + "0ms"); err != nil || (want-before).Abs() > time.Minute+want/100 {
		t.Errorf("the cores have waited %v, want %v; error %v", before, want, err)
	}
}

// slowFile is a file that takes 100 bytes a millisecond.
type slowFile struct{ io.WriteCloser }

func (f slowFile) Write(b []byte) (int, error) {
	time.Sleep(time.Duration(len(b)) * 10 * time.Microsecond)
	return f.WriteCloser.Write(b)
}

// Frames are compressed if writes are slow while cores wait for a disk. That changes neither the rows nor their measured sizes.
func TestSlowDiskIsCompressed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sched, all := startScheduler(t), rows(3000, 2)
		for i := range 10 {
			all = append(all, row{key: fmt.Sprint(i), partition: 2}) // a packed frame
		}
		var sizes [][]int64
		var files []int64
		for _, idle := range []int64{0, 1} {
			s, began := newStore(t, Config{}), time.Now()
			s.files.ioWait = func() time.Duration { return time.Duration(idle * int64(time.Since(began))) }
			s.files.create = func(path string) (io.WriteCloser, error) {
				f, err := osFiles.create(path)
				return slowFile{f}, err
			}
			if err := sched.run(func(c *coro.Coroutine) error {
				if _, err := write(c, s, "first", all, 1000, 3); err != nil {
					return err
				}
				out, err := write(c, s, "a", all, 1000, 3)
				if err != nil {
					return err
				}
				info, err := os.Stat(s.output("a").file.name)
				if err != nil {
					return err
				}
				sizes, files = append(sizes, out[0].Bytes), append(files, info.Size())
				got, err := read(c, s, []string{"a"}, 0, 3)
				if !slices.Equal(got, slices.Concat(of(all, 0), of(all, 1), of(all, 2))) {
					t.Errorf("%d rows came back, and not those that were written", len(got))
				}
				return errors.Join(err, s.output("a").file.Verify(t.Context()))
			}); err != nil {
				t.Fatal(err)
			}
			closeStore(t, s)
		}
		if !slices.Equal(sizes[0], sizes[1]) || files[1] > files[0]*3/4 {
			t.Errorf("with busy and with idle cores, the sizes are %v and the files have %v bytes", sizes, files)
		}
	})
}
