package saved

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"
	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/sys/disktest"
)

func TestSavesAndMerges(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		s := open(t, root)
		saveEach(t, s, 0, 75)
		if names := files(t, s); len(names) != 1+1+3 {
			t.Errorf("75 saves left %q, want segments of 64, 8, 1, 1 and 1", names)
		}
		if got := requests(t, s); !slices.Equal(got, upTo(75)) {
			t.Errorf("before Close: %v", got)
		}
		check(t, s.Close(t.Context()))
		if names := files(t, s); len(names) != 1 {
			t.Errorf("Close left %q", names)
		}
		if got := requests(t, open(t, root)); !slices.Equal(got, upTo(75)) {
			t.Errorf("after Close: %v", got)
		}
	})
}

func TestSmallJobsLeaveFewFiles(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		_, root := newBucket()
		var s *Store
		for job := range 100 {
			s = open(t, root)
			saveEach(t, s, 2*job, 2*job+2)
			if !crashes {
				check(t, s.Close(t.Context()))
			}
		}
		if names := files(t, s); len(names) > 2*fanIn {
			t.Errorf("crashes %t: %d files are left", crashes, len(names))
		}
		if got := requests(t, s); !slices.Equal(got, upTo(200)) {
			t.Errorf("crashes %t: %v", crashes, got)
		}
	}
}

// counted counts the bytes that are put into a folder.
type counted struct {
	provider.Folder
	bytes int
}

func (c *counted) Put(ctx context.Context, name string, content []byte) error {
	c.bytes += len(content)
	return c.Folder.Put(ctx, name, content)
}

func TestLongTaskWritesLittleAndKeepsFewFiles(t *testing.T) {
	_, root := newBucket()
	s := open(t, root)
	put := &counted{Folder: s.folder}
	s.folder = put
	const saves, each = 1000, 1000
	for i := range saves {
		check(t, s.Save(t.Context(), recordOf(i, strings.Repeat("x", each))))
	}
	if n := len(files(t, s)); n > saves*each/(minSegmentBytes/2)+3*fanIn {
		t.Errorf("%d files", n)
	}
	if put.bytes > 6*saves*each {
		t.Errorf("%d bytes were written for %d", put.bytes, saves*each)
	}
}

func TestLargeResults(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		cfg := configOf[string](t, root)
		cfg.SegmentBytes = 3 << 20
		s := must(Open(t.Context(), cfg))
		answers := slices.Repeat([]string{strings.Repeat("x", 10_000)}, 500)
		answers[150] = strings.Repeat("y", 5<<20)
		check(t, s.Save(t.Context(), recordOf(0, answers...)))
		r := s.Read(t.Context(), all)
		defer r.Close()
		for rec, err := r.Next(); err != io.EOF; rec, err = r.Next() {
			check(t, err)
			if n := len(rec.Column(3).(*array.String).ValueBytes()); n > batchBytes*9/8 && rec.NumRows() > 1 || rec.Schema() != cfg.Schema {
				t.Errorf("a batch has %d rows and %d bytes, and the %v", rec.NumRows(), n, rec.Schema())
			}
		}
		rows := must(drain[string](s.Read(t.Context(), all)))
		if !slices.EqualFunc(rows, answers, func(row result[string], answer string) bool { return row.Result == answer }) {
			t.Error("other results were read")
		}
	})
}

func TestReadsOnlyWhatIsWanted(t *testing.T) {
	bucket, root := newBucket()
	saveEach(t, open(t, root), 0, 7) // their keys begin with 5f, 6b, d4, 4e, 4b, ef and e7
	cfg := configOf[string](t, root)
	cfg.First, cfg.Last = 0x4c<<56, 0xe8<<56
	s := must(Open(t.Context(), cfg))
	before := bucket.Requests()["Get"]
	var got []int64
	for _, row := range must(drain[string](s.Read(t.Context(), func(first, _ uint64) bool { return first>>56 != 0x6b }))) {
		got = append(got, row.Request)
	}
	if gets := bucket.Requests()["Get"] - before; !slices.Equal(got, []int64{0, 2, 3, 6}) || gets != len(got) {
		t.Errorf("%v in %d requests", got, gets)
	}
}

func TestIsSynced(t *testing.T) {
	const dir, unfinished = "fetch/1", "fetch/1/.fletch-unfinished-*"
	disktest.Syncs(t, func(root string) error {
		s, err := Open(t.Context(), configOf[string](t, root))
		for i := 0; i < 2 && err == nil; i++ {
			err = s.Save(t.Context(), recordOf(i, "answer"))
		}
		if err != nil {
			return err
		}
		return s.Close(t.Context())
	}, "fetch", ".", unfinished, dir, unfinished, dir, unfinished, dir, unfinished, dir, unfinished, dir)
}

func TestCloseAfterCancelKeepsAll(t *testing.T) {
	s := open(t, t.TempDir())
	saveEach(t, s, 0, 3)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	check(t, s.Close(ctx))
	if names := files(t, s); len(names) != 3 {
		t.Errorf("%q", names)
	}
	if _, err := drain[string](s.Read(ctx, all)); fault.ClassOf(err) != fault.Cancelled {
		t.Errorf("a cancelled Reader returns %v", err)
	}
}

func isPermanent(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || fault.ClassOf(err) != fault.Permanent || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want a permanent one with %q", err, text)
	}
}

func TestRefusesOtherSegments(t *testing.T) {
	onBoth(t, func(t *testing.T, root string) {
		cfg := configOf[[]byte](t, root)
		cfg.Last = 1 // far from the key
		early, s := must(Open(t.Context(), cfg)), open(t, root)
		saveEach(t, s, 0, 1)
		_, err := Open(t.Context(), cfg)
		isPermanent(t, err, "raise Version, or delete the directory")
		_, err = drain[[]byte](early.Read(t.Context(), all))
		isPermanent(t, err, "raise Version, or delete the directory")

		check(t, s.folder.Put(t.Context(), "saved2-"+files(t, s)[0][len("saved1-"):], nil))
		_, err = Open(t.Context(), configOf[string](t, root))
		isPermanent(t, err, "a later version of Fletch")
	})
}

func TestOpenFails(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(file, nil, 0o666))
	for root, text := range map[string]string{file: "can't be a directory", "s3://bucket/dir": "this program has no access to s3://"} {
		_, err := Open(t.Context(), configOf[string](t, root))
		isPermanent(t, err, text)
	}
	cfg := configOf[string](t, t.TempDir())
	disktest.Refusing(t, unix.EACCES, []uint32{unix.SYS_MKDIRAT}, func() {
		_, err := Open(t.Context(), cfg)
		if isPermanent(t, err, "grant the permission"); !fault.IsOfMachine(err) {
			t.Errorf("%v is not of this machine", err)
		}
	})
	for _, cfg.Version = range []string{"", "..", "a/b"} {
		_, err := Open(t.Context(), cfg)
		isPermanent(t, err, "without a slash")
	}
	for _, denied := range []string{"Put", "Get", "Delete", "List"} {
		bucket, root := newBucket()
		bucket.Fail = func(method, _ string) error {
			if method == denied {
				return fault.Permanentf("may not %s", method)
			}
			return nil
		}
		_, err := Open(t.Context(), configOf[string](t, root))
		isPermanent(t, err, "may not "+denied)
	}
}

func TestLeavesForeignFilesAndSweepsItsOwn(t *testing.T) {
	root := t.TempDir()
	s := open(t, root)
	saveEach(t, s, 0, 1)
	dir, name := s.folder.String(), files(t, s)[0]
	kept := []string{".fletch-unfinished-new", "notes.txt", "saved2-notes.arrow", name + ".bak", strings.Replace(name, "-0-", "-8-", 1)}
	for _, name := range append(kept, ".fletch-unfinished-old") {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte("text"), 0o666))
		if !strings.HasSuffix(name, "new") {
			check(t, os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now().AddDate(0, 0, -2)))
		}
	}
	s = open(t, root)
	if got := requests(t, s); !slices.Equal(got, upTo(1)) {
		t.Errorf("%v", got)
	}
	for _, name := range kept {
		must(os.Stat(filepath.Join(dir, name)))
	}
	if segment, plain := must(os.Stat(filepath.Join(dir, name))), must(os.Stat(filepath.Join(dir, "notes.txt"))); segment.Mode() != plain.Mode() {
		t.Errorf("a segment has the mode %v, and the umask gives %v", segment.Mode(), plain.Mode())
	}
	if _, err := os.Stat(filepath.Join(dir, ".fletch-unfinished-old")); err == nil {
		t.Error("an abandoned file is still there")
	}
}

func TestFolder(t *testing.T) { onBoth(t, storagetest.TestFolder) }
