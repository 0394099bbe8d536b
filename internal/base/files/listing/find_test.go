package listing

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// find returns the names of the files that patterns find below a directory.
func find(t *testing.T, root string, patterns ...string) (names []string, found plan.Found) {
	t.Helper()
	for i := range patterns {
		patterns[i] = filepath.Join(root, patterns[i])
	}
	splits, found, err := Find(context.Background(), patterns)
	must(t, err)
	for _, s := range splits {
		for _, f := range s.Files {
			names = append(names, strings.TrimPrefix(f.Path, root+"/"))
		}
	}
	return names, found
}

func TestFindLeavesOut(t *testing.T) {
	root := tree(t, "2026/day=1/towns.csv", "2026/_users.csv", "2026/_started.csv", "2026/~notes.csv", "2026/metadata",
		"2026/.towns.csv.Q7", "2026/day=1/.part.crc", "2026/.ipynb_checkpoints/towns.csv", "2026/_SUCCESS", "2026/_temporary/0/towns.csv",
		"2026/_metadata", "2026/_committed_12", "2026/_delta_log/0.json", "2026/~$towns.xlsx", "2026/Thumbs.db", "2026/towns.csv~",
		"2026/__MACOSX/towns.csv", "2026/lost+found/", "2026/big.csv.crdownload",
		"2026/towns.csv.bak", "2026/towns.csv.tmp", "2026/towns.bak")
	data := []string{"2026/_started.csv", "2026/_users.csv", "2026/day=1/towns.csv", "2026/metadata", "2026/towns.bak", "2026/~notes.csv"}
	for pattern, want := range map[string]struct {
		names []string
		left  int
	}{
		"2026":                        {data, 16},
		"2026/**":                     {data, 16},
		"*/**/*.csv":                  {slices.DeleteFunc(slices.Clone(data), func(n string) bool { return !strings.HasSuffix(n, ".csv") }), 5},
		"2026/*.bak":                  {[]string{"2026/towns.bak", "2026/towns.csv.bak"}, 0},
		"2026/_SUCC*":                 {[]string{"2026/_SUCCESS"}, 0},
		"2026/_temporary/**":          {[]string{"2026/_temporary/0/towns.csv"}, 0},
		"2026/{_metadata,Thumbs.db}":  {[]string{"2026/Thumbs.db", "2026/_metadata"}, 0},
		"2026/.ipynb_checkpoints":     {[]string{"2026/.ipynb_checkpoints/towns.csv"}, 0},
		"2026/.ipynb_checkpoints/*.*": {[]string{"2026/.ipynb_checkpoints/towns.csv"}, 0},
		"2026/day=1/{.part,towns}.*":  {[]string{"2026/day=1/.part.crc", "2026/day=1/towns.csv"}, 0},
	} {
		names, found := find(t, root, pattern)
		if !slices.Equal(names, want.names) || found.LeftOut != want.left || found.Files != len(names) || (found.Example == "") != (want.left == 0) {
			t.Errorf("%s: %q and %+v, want %q and %d left out", pattern, names, found, want.names, want.left)
		}
	}
}

func TestFindNothingLeft(t *testing.T) {
	root := tree(t, "out/_SUCCESS", "out/.part-0.crc")
	for _, pattern := range []string{root + "/out", root + "/out/*"} {
		_, _, err := Find(context.Background(), []string{pattern})
		faulttest.Want(t, err, fault.Permanent, pattern, "2 that are left out", "out/.part-0.crc", "names them")
	}
}

// Files are also ignored if their provider does not know the rule.
func TestFindFilters(t *testing.T) {
	b := bucket{"shop://b/2026/towns.csv": "t", "shop://b/2026/_temporary/0/towns.csv": "t", "shop://b/2026/.x": "t", "shop://b/.cache/x": "x"}
	provider.Register("shop", b)
	defer provider.Unregister("shop")
	for pattern, want := range map[string]int{"shop://b/2026/*": 1, "shop://b/2026": 1, "shop://b/2026/_temporary/**": 2, "shop://b/**/.x": 2} {
		_, found, err := Find(context.Background(), []string{pattern})
		must(t, err)
		if found.Files != want || found.Files+found.LeftOut != len(b) {
			t.Errorf("%s: %+v, want %d files", pattern, found, want)
		}
	}
}

func TestFindOnce(t *testing.T) {
	root := tree(t, "logs/2026-05-01.log", "logs/2026-05-02.log", "logs/current.log -> 2026-05-02.log", "logs/a.log -> ../other.log",
		"other.log", "mirror -> logs", "logs/all/first -> ../2026-05-01.log")
	for pattern, want := range map[string][]string{
		"logs":                  {"logs/2026-05-01.log", "logs/2026-05-02.log", "logs/a.log"},
		"mirror":                {"mirror/2026-05-01.log", "mirror/2026-05-02.log", "mirror/a.log"},
		".":                     {"logs/2026-05-01.log", "logs/2026-05-02.log", "other.log"},
		"logs/c*":               {"logs/current.log"},
		"logs/current.log|logs": {"logs/2026-05-01.log", "logs/2026-05-02.log", "logs/a.log"},
		"logs|mirror":           {"logs/2026-05-01.log", "logs/2026-05-02.log", "logs/a.log"},
	} {
		if names, _ := find(t, root, strings.Split(pattern, "|")...); !slices.Equal(names, want) {
			t.Errorf("%s: %q, want %q", pattern, names, want)
		}
	}
}

// A relative pattern finds a file only once, even if an absolute link leads to it and the working directory has two
// names.
func TestFindOnceByRelativePattern(t *testing.T) {
	root := tree(t, "real/logs/1.log", "here -> real")
	must(t, os.Symlink(filepath.Join(root, "real/logs/1.log"), filepath.Join(root, "real/logs/current.log")))
	t.Chdir(filepath.Join(root, "here"))
	for _, patterns := range [][]string{{"logs"}, {"logs/*"}, {"logs/1.log", "../real/logs"}, {"logs", filepath.Join(root, "here/logs")}} {
		_, found, err := Find(context.Background(), patterns)
		must(t, err)
		if found.Files != 1 {
			t.Errorf("%q: %+v, want one file", patterns, found)
		}
	}
}

// A large file is split if its content can be read from the middle, whatever its name is.
func TestFindLooks(t *testing.T) {
	root := t.TempDir()
	for name, c := range map[string]struct {
		beginning string
		cut       bool
	}{
		"lines.csv":    {"a\nb\n", true},
		"unix.log":     {strings.Repeat("x", 100_000), true},
		"packed.csv":   {"\x1f\x8b\x08\x00", false},
		"excel.txt":    {"\xff\xfea\x00\n\x00", false},
		"old-mac.csv":  {"a\rb\r", false},
		"lines.csv.gz": {"a\nb\n", false}, // because of its name, it is not inspected
	} {
		file := filepath.Join(root, name)
		must(t, os.WriteFile(file, []byte(c.beginning), 0o666))
		must(t, os.Truncate(file, 3*minSplitBytes))
		splits, err := Splits(context.Background(), []string{file})
		must(t, err)
		if r := splits[0].Files[0]; (len(splits) > 1) != c.cut || r.Plain != c.cut || r.Whole == c.cut {
			t.Errorf("%s: %d splits, the first one of %+v", name, len(splits), r)
		}
	}
}

func TestOpenRangeOfChangedFile(t *testing.T) {
	old := time.Now().Add(-time.Hour)
	write := func(t *testing.T, path, text string, at time.Time) {
		t.Helper()
		must(t, os.WriteFile(path, []byte(text), 0o666))
		must(t, os.Chtimes(path, at, at))
	}
	for name, c := range map[string]struct {
		change func(t *testing.T, path string)
		words  []string // words of the error
	}{
		"untouched": {change: func(*testing.T, string) {}},
		"grown":     {change: func(t *testing.T, path string) { write(t, path, "oak\nelm\nash\n", time.Now()) }},
		"moved to another file system, as another machine may see it": {change: func(t *testing.T, path string) {
			write(t, path+".new", "oak\nelm\n", old)
			must(t, os.Rename(path+".new", path))
		}},
		"truncated": {change: func(t *testing.T, path string) { write(t, path, "oak\n", old) }, words: []string{"truncated", "from 8 to 4 bytes"}},
		"replaced by a longer one": {change: func(t *testing.T, path string) {
			write(t, path+".new", "elm\noak\nash\n", time.Now())
			must(t, os.Rename(path+".new", path))
		}, words: []string{"replaced"}},
		"written again by a longer one, as cp does": {change: func(t *testing.T, path string) {
			write(t, path, "elm\noak\nash\n", time.Now())
		}, words: []string{"rewritten"}},
		"written again at once": {change: func(t *testing.T, path string) { write(t, path, "elm\noak\nash\n", old) }, words: []string{"rewritten"}},
		"written again within the second": {change: func(t *testing.T, path string) {
			write(t, path, "elm\noak\n", old.Add(time.Second))
		}, words: []string{"rewritten"}},
		"rewritten": {change: func(t *testing.T, path string) { write(t, path, "elm\noak\n", time.Now()) }, words: []string{"rewritten"}},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "trees.txt")
			write(t, path, "oak\nelm\n", old)
			splits, err := Splits(context.Background(), []string{path})
			must(t, err)
			c.change(t, path)
			f, err := provider.OpenRange(context.Background(), splits[0].Files[0])
			if c.words != nil {
				faulttest.Want(t, err, fault.User, append(c.words, path)...)
				return
			}
			must(t, err)
			text := make([]byte, 8)
			_, err = f.ReadAt(text, 0)
			must(t, err)
			must(t, f.Close())
			if !bytes.Equal(text, []byte("oak\nelm\n")) {
				t.Errorf("read %q", text)
			}
		})
	}
}

// TestFileChangesWhileItIsRead checks that Close reports what provider.OpenRange could not.
func TestFileChangesWhileItIsRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "trees.txt")
	for text, want := range map[string]string{"oak\nelm\nash\n": "", "elm\noak\n": "rewritten", "elm\noak\nash\n": "rewritten", "oak\n": "truncated"} {
		must(t, os.WriteFile(path, []byte("oak\nelm\n"), 0o666))
		old := time.Now().Add(-time.Hour)
		must(t, os.Chtimes(path, old, old))
		splits, err := Splits(context.Background(), []string{path})
		must(t, err)
		f, err := provider.OpenRange(context.Background(), splits[0].Files[0])
		must(t, err)
		must(t, os.WriteFile(path, []byte(text), 0o666))
		err = f.Close()
		if want == "" {
			must(t, err)
		} else {
			faulttest.Want(t, err, fault.User, want, path)
		}
	}
}

func TestReplaces(t *testing.T) {
	listed := localfs.Stamp{Inode: 7, Written: 1000, At: 5000}
	for name, c := range map[string]struct {
		opened localfs.Stamp
		grown  bool
		want   bool
	}{
		"the same file":                       {localfs.Stamp{Inode: 7, Written: 1000, At: 1000}, false, false},
		"the same, as another machine has it": {localfs.Stamp{Inode: 9, Written: 1001, At: 1001}, false, false},
		"a machine's own copy":                {localfs.Stamp{Inode: 9, Written: 3000, At: 4999}, false, false},
		"a log":                               {localfs.Stamp{Inode: 7, Written: 5001, At: 5001}, true, false},
		"another file, moved there":           {localfs.Stamp{Inode: 9, Written: 3000, At: 5001}, false, true},
		"another, longer file":                {localfs.Stamp{Inode: 9, Written: 3000, At: 5001}, true, true},
		"rewritten":                           {localfs.Stamp{Inode: 7, Written: 5001, At: 5001}, false, true},
	} {
		if parsed, ok := localfs.ParseStamp(listed.String()); !ok || c.opened.Replaces(parsed, c.grown) != c.want {
			t.Errorf("%s: replaced %v, want %v", name, !c.want, c.want)
		}
	}
}

// The file keeps its size and its last bytes, and its time moves by less than a second.
func TestRewrittenAtOnce(t *testing.T) {
	end, then := strings.Repeat("oak\n", 2000), time.Now().Truncate(time.Second).Add(100*time.Millisecond)
	for _, written := range []string{"a.txt", "a.new"} {
		dir := t.TempDir()
		must(t, os.WriteFile(dir+"/a.txt", []byte("elm\n"+end), 0o666))
		must(t, os.Chtimes(dir+"/a.txt", then, then))
		splits, err := Splits(t.Context(), []string{dir + "/a.txt"})
		must(t, err)
		must(t, os.WriteFile(dir+"/"+written, []byte("ash\n"+end), 0o666))
		must(t, os.Chtimes(dir+"/"+written, then, then.Add(5*time.Millisecond)))
		must(t, os.Rename(dir+"/"+written, dir+"/a.txt"))
		_, err = provider.OpenRange(t.Context(), splits[0].Files[0])
		faulttest.Want(t, err, fault.User, "rewritten")
	}
}

func TestPartOfAnotherSizeThroughLinks(t *testing.T) {
	root := tree(t, "out/d=1/part-0", "dir/d=1 -> ../out/d=1", "file/a -> ../out/d=1/part-0",
		"annex/d=1/part-0 -> ../../blob", "annex/_SUCCESS -> ../out/_SUCCESS", "blob")
	must(t, os.WriteFile(root+"/out/_SUCCESS", []byte(`{"job":"j","parts":[{"name":"d=1/part-0","bytes":99}]}`), 0o666))
	t.Chdir(root + "/out/d=1")
	for _, pattern := range []string{root + "/dir", root + "/file", root + "/annex", ".", "part-*", "file://" + root + "/out"} {
		_, err := Splits(t.Context(), []string{pattern})
		faulttest.Want(t, err, fault.Permanent, "part-0", "says 99")
	}
}

func TestGlobBesideAnEmptyDirectory(t *testing.T) {
	root := tree(t, "a.txt")
	must(t, os.Mkdir(root+"/empty.txt", 0o777))
	if _, found, err := Find(t.Context(), []string{root + "/*.txt"}); err != nil || found.Files != 1 {
		t.Errorf("%d files, %v", found.Files, err)
	}
}
