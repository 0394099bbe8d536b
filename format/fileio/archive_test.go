package fileio_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/fileio"
	"fletch/format/textio"
	"fletch/internal/base/files/storagetest"
	"fletch/local"
)

// tarOf returns an archive of members, each given as a name and its content. The content "->" makes a symbolic link, "=>" a hard one.
func tarOf(t testing.TB, members ...string) string {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for m := range slices.Chunk(members, 2) {
		h := &tar.Header{Name: m[0], Size: int64(len(m[1]))}
		if link, ok := map[string]byte{"->": tar.TypeSymlink, "=>": tar.TypeLink}[m[1]]; ok {
			h.Typeflag, h.Linkname, h.Size = link, "a", 0
		}
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		io.WriteString(w, m[1][:h.Size])
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// zipOf is tarOf for a zip archive. Its members are not compressed.
func zipOf(t testing.TB, members ...string) string {
	return changedZip(t, func(*zip.FileHeader) {}, members...)
}

func changedZip(t testing.TB, change func(*zip.FileHeader), members ...string) string {
	t.Helper()
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for m := range slices.Chunk(members, 2) {
		h := &zip.FileHeader{
			Name: m[0], ReaderVersion: 20, CRC32: crc32.ChecksumIEEE([]byte(m[1])), CompressedSize64: uint64(len(m[1])), UncompressedSize64: uint64(len(m[1])),
		}
		if m[1] == "->" {
			h.SetMode(fs.ModeSymlink)
		}
		change(h)
		w, err := z.CreateRaw(h)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(w, m[1])
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestMembers(t *testing.T) {
	t.Setenv("GODEBUG", "tarinsecurepath=0,zipinsecurepath=0")
	large, long := noise(600_000), strings.Repeat("d/", 200)+"x.jpg"
	members := []string{
		"./a.jpg", "1", "dir/", "", `win\`, "", "../up", "2", "/abs", "3", ".env", "4", "empty", "", "./a.jpg", "5",
		"__MACOSX/x", "no", "d/._a.jpg", "no", long, large, "in.gz", gz(t, "6"),
	}
	for name, archive := range map[string]string{
		"zip": zipOf(t, members...), "tar": tarOf(t, members...), "gzip": gz(t, tarOf(t, members...)),
		"zstd": string(storagetest.Zip(t, ".zst", []byte(tarOf(t, members...)))),
	} {
		t.Run(name, func(t *testing.T) {
			dir := directory(t, map[string]string{"x": archive, "empty.zip": zipOf(t), "empty.tar": tarOf(t)})
			expect(t, dir, with(fileio.Members(), fileio.Decompress()),
				"x:./a.jpg=1", "x:../up=2", "x:/abs=3", "x:.env=4", "x:empty=", "x:./a.jpg=5", "x:"+long+"="+large, "x:in.gz=6")
			expect(t, dir, with(fileio.Members("*.jpg", "*.gz")), "x:./a.jpg=1", "x:./a.jpg=5", "x:in.gz="+gz(t, "6"))
		})
	}
}

func TestZipMethods(t *testing.T) {
	text := strings.Repeat("text", 1000)
	wrapped := gz(t, text)
	for method, packed := range map[uint16]string{zip.Deflate: wrapped[10 : len(wrapped)-8], 93: string(storagetest.Zip(t, ".zst", []byte(text)))} {
		archive := changedZip(t, func(h *zip.FileHeader) {
			h.Method, h.CRC32, h.UncompressedSize64 = method, crc32.ChecksumIEEE([]byte(text)), uint64(len(text))
		}, "a", packed)
		expect(t, directory(t, map[string]string{"x": archive}), with(fileio.Members()), "x:a="+text)
	}
}

func TestZipNames(t *testing.T) {
	unicodePath := func(plain, name string) func(*zip.FileHeader) {
		return func(h *zip.FileHeader) {
			field := binary.LittleEndian.AppendUint32([]byte{0x75, 0x70, byte(5 + len(name)), 0, 1}, crc32.ChecksumIEEE([]byte(plain)))
			h.Extra = append([]byte{0xfe, 0xca, 1, 0, 0}, append(field, name...)...)
		}
	}
	windows, unix := func(*zip.FileHeader) {}, func(h *zip.FileHeader) { h.SetMode(0o644) }
	for _, c := range []struct {
		stored     string
		change     func(*zip.FileHeader)
		glob, want string
	}{
		{`in\2026\a.csv`, windows, "in/**/*.csv", "in/2026/a.csv"},
		{`in\a.csv`, windows, `in\\*.csv`, "in/a.csv"},
		{`in\a.csv`, unix, "*.csv", `in\a.csv`},
		{"\x82t\x82\\a", windows, "été/*", "été/a"},
		{"été/a", windows, "été/*", "été/a"},
		{"??\\a", unicodePath("??\\a", `東京\a`), "東京/*", "東京/a"},
		{"renamed", unicodePath("old", "öld"), "r*", "renamed"},
	} {
		archive := changedZip(t, c.change, c.stored, "1")
		expect(t, directory(t, map[string]string{"x": archive}), with(fileio.Members(c.glob)), "x:"+c.want+"=1")
	}
}

func TestUnusualArchives(t *testing.T) {
	zipped, plain := zipOf(t, "a", "1"), tarOf(t, "a", "1")
	var adjusted bytes.Buffer // its offsets count the prefix
	adjusted.WriteString("prefix")
	z := zip.NewWriter(&adjusted)
	z.SetOffset(int64(adjusted.Len()))
	w, _ := z.Create("a")
	io.WriteString(w, "1")
	z.Close()
	for _, archive := range []string{
		"PK\x07\x08" + zipped, "MZ\x90PK\x03\x04\x0f\x85" + noise(300_000) + zipped + "signature", adjusted.String(),
		plain[:len(plain)-512], gz(t, plain[:len(plain)-512]), plain[:len(plain)-1],
	} {
		expect(t, directory(t, map[string]string{"x": archive}), with(fileio.Members()), "x:a=1")
	}
	expect(t, directory(t, map[string]string{"x": tarOf(t, "in.zip", zipped)}), with(fileio.Members()), "x:in.zip="+zipped)
}

func TestGlobWithoutMatchWarns(t *testing.T) {
	dir := directory(t, map[string]string{"1": zipOf(t, "d/a.csv", "1"), "2": tarOf(t, "d/b.txt", "2"), "3": zipOf(t)})
	job := engine.NewJob("test")
	textio.Write(described(fileio.Read(job, dir, fileio.Members("**/a.*", "d/*.csv", "*.csv", "d/*.txt"))), t.TempDir()+"/out")
	done, err := local.Run(t.Context(), job, local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprint(done.Warnings); len(done.Warnings) != 1 || !strings.Contains(text, `the glob "*.csv"; the first members are "d/`) {
		t.Error(text)
	}
}

func TestGlobsWithoutAnyMatchFail(t *testing.T) {
	dir := directory(t, map[string]string{"1": zipOf(t, "d/a.csv", "1"), "2": zipOf(t)})
	_, err := local.Collect(t.Context(), fileio.Read(engine.NewJob("test"), dir, fileio.Members("*.csv", "*.txt")))
	expectError(t, err, `the glob "*.csv" or "*.txt"; the first members are "d/a.csv"`, "without globs")
	expect(t, dir+"/2", with(fileio.Members("*.csv")))
}

// In Shift JIS, this is a file at the top. In code page 437, it is one in a directory.
func TestBackslashThatMayBeHalfOfACharacter(t *testing.T) {
	dir := directory(t, map[string]string{"x": changedZip(t, func(*zip.FileHeader) {}, "top.csv", "1", "\x95\\.csv", "2")})
	_, err := local.Collect(t.Context(), fileio.Read(engine.NewJob("test"), dir, fileio.Members("*.csv")))
	expectError(t, err, "half of a character", "**/")
	expect(t, dir, with(fileio.Members("**/*.csv")), "x:top.csv=1", "x:ò/.csv=2")
}

func TestZipOfPipe(t *testing.T) {
	archive := changedZip(t, func(h *zip.FileHeader) { h.SetMode(fs.ModeNamedPipe) }, "-", "piped", "fifo", "")
	expect(t, directory(t, map[string]string{"x": archive}), with(fileio.Members()), "x:-=piped")
}

func TestLinksFail(t *testing.T) {
	for name, archive := range map[string]string{
		"hard":     tarOf(t, "a", "1", "b", "=>", "c", "2"),
		"symbolic": gz(t, tarOf(t, "a", "1", "b", "->", "c", "2")),
		"zip":      zipOf(t, "a", "1", "b", "->", "c", "2"),
	} {
		t.Run(name, func(t *testing.T) {
			dir := directory(t, map[string]string{"x": archive})
			_, err := local.Collect(t.Context(), fileio.Process(engine.NewJob("test"), dir, names, fileio.Members()))
			expectError(t, err, `x member "b"`, " link", "--max-failed-records")
			t.Log(err)
			expect(t, dir, with(fileio.Members("[ac]")), "x:a=1", "x:c=2")
			got, failed := quarantining(t, described(fileio.Read(engine.NewJob("test"), dir, fileio.Members())), 1)
			if !slices.Equal(got, []string{"x:a=1", "x:c=2"}) || len(failed) != 1 || !strings.Contains(failed[0], `"member":"b"`) {
				t.Errorf("got %q, failed %q", got, failed)
			}
		})
	}
}

// The archive is read to its end before a member is opened again.
func TestFailedMemberBeforeALink(t *testing.T) {
	dir := directory(t, map[string]string{"x": tarOf(t, "a", "1", "b", "->")})
	fail := func(*engine.Task, fileio.File, io.Reader, func(string)) error { return errors.New("a bug") }
	_, failed := quarantining(t, fileio.Process(engine.NewJob("test"), dir, fail, fileio.Members()), 2)
	if len(failed) != 2 || !strings.Contains(failed[0], "a bug") || !strings.Contains(failed[1], "a link") {
		t.Errorf("failed %q", failed)
	}
}

func TestBadZipMember(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*zip.FileHeader)
		words  string
	}{
		"checksum":  {func(h *zip.FileHeader) { h.CRC32++ }, "checksum"},
		"too short": {func(h *zip.FileHeader) { h.UncompressedSize64 = 2 }, "damaged"},
		"too long":  {func(h *zip.FileHeader) { h.UncompressedSize64 = 1<<64 - 1 }, "damaged"},
		"password":  {func(h *zip.FileHeader) { h.Flags |= 1 }, "encrypted"},
		"method":    {func(h *zip.FileHeader) { h.Method = 14 }, "method 14"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := directory(t, map[string]string{"x.zip": changedZip(t, func(h *zip.FileHeader) {
				if h.Name == "b\n" {
					c.change(h)
				}
			}, "a", "1", "b\n", "two", "c", "3")})
			_, err := local.Collect(t.Context(), fileio.Process(engine.NewJob("test"), dir, names, fileio.Members()))
			expectError(t, err, `x.zip member "b\n"`, c.words)
			got, failed := quarantining(t, described(fileio.Read(engine.NewJob("test"), dir, fileio.Members())), 1)
			if !slices.Equal(got, []string{"x.zip:a=1", "x.zip:c=3"}) || len(failed) != 1 || !strings.Contains(failed[0], `"member":"b\n"`) {
				t.Errorf("got %q, failed %q", got, failed)
			}
		})
	}
}

func TestBadArchive(t *testing.T) {
	plain := tarOf(t, "a", "1", "b", "2")
	packed, nested := gz(t, plain), zipOf(t, "a", "1", "inner.zip", zipOf(t, "b", "2"))
	for name, c := range map[string]struct{ archive, words string }{
		"no archive":          {noise(2000), "not a zip or tar archive"},
		"empty":               {"", "not a zip or tar archive"},
		"cut between members": {plain[:1024], "truncated"},
		"cut large member":    {tarOf(t, "a", "1", "b", string(make([]byte, 5<<20)))[:4<<20], "truncated"},
		"header":              {plain[:1024] + "c" + plain[1025:], "header 2"},
		"concatenated":        {plain + plain, "follows the end"},
		"checksum":            {packed[:len(packed)-8] + "12345678", "damaged"},
		"cut zeros":           {tarOf(t, "a", string(make([]byte, 2048)))[:2048], "truncated"},
		"cut after zeros":     {tarOf(t, "a", string(make([]byte, 2048)))[:2560], "truncated"},
		"cut header":          {tarOf(t, "a", "1", "b", "")[:1500], "truncated"},
		"damaged tar of zip":  {"x" + tarOf(t, "inner.zip", nested)[1:], "beginning is damaged"},
		"cut after a prefix":  {"#!/bin/sh\n" + nested[:strings.Index(nested, "PK\x05\x06")+22], "truncated"},
		"first of two parts":  {"PK\x07\x08" + nested[:50], "split"},
		"last of two parts":   {nested[:len(nested)-18] + "\x01" + nested[len(nested)-17:], "split"},
		"cut after inner zip": {nested[:strings.Index(nested, "PK\x05\x06")+22], "truncated"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := directory(t, map[string]string{"1": tarOf(t, "x", "x"), "bad": c.archive, "last": zipOf(t, "y", "y")})
			_, err := local.Collect(t.Context(), fileio.Read(engine.NewJob("test"), dir, fileio.Members()))
			expectError(t, err, dir+"/bad", c.words)
			got, failed := quarantining(t, fileio.Process(engine.NewJob("test"), dir, names, fileio.Members()), 1)
			if !slices.Equal(got, []string{"1:x", "last:y"}) || len(failed) != 1 || !strings.Contains(failed[0], c.words) {
				t.Errorf("got %q, failed %q", got, failed)
			}
		})
	}
}

func TestCutAtEveryByte(t *testing.T) {
	members := []string{"a", "1", "b", "2"}
	files := map[string]string{"whole": tarOf(t, members...)}
	for i, archive := range []string{zipOf(t, members...), gz(t, tarOf(t, members...)), tarOf(t, members...)} {
		for n := range len(archive) {
			// The rest of a tar is cut around the ends of its blocks. It is complete with one block of its end marker.
			if n < 600 || (n+1)%512 < 3 && n < len(archive)-512 {
				files[fmt.Sprint(i, "-", n)] = archive[:n]
			}
		}
	}
	got, failed := quarantining(t, described(fileio.Read(engine.NewJob("test"), directory(t, files), fileio.Members())), len(files))
	if !slices.Equal(got, []string{"whole:a=1", "whole:b=2"}) || len(failed) != len(files)-1 {
		t.Errorf("got %q, and %d of %d files failed", got, len(failed), len(files))
	}
}

// The engine gives a failing member to the function twice, and each time it must have its whole content.
func TestFunctionFailsOnMembers(t *testing.T) {
	large := string(make([]byte, 5<<20)) // too large to be kept
	members := []string{"a", "good", "dir/", "", "a", "bad", "b", "bad" + large, "c", "good" + large, "d", "good"}
	for _, archive := range []string{zipOf(t, members...), gz(t, tarOf(t, members...))} {
		got, failed := quarantining(t, fileio.Process(engine.NewJob("test"), directory(t, map[string]string{"x": archive}),
			func(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
				head := make([]byte, 3)
				io.ReadFull(r, head)
				emit(f.Member + "=" + string(head))
				if string(head) == "bad" {
					return errors.New("it is bad")
				}
				return nil
			}, fileio.Members()), 2)
		if !slices.Equal(got, []string{"a=goo", "c=goo", "d=goo"}) || len(failed) != 2 {
			t.Errorf("got %q, failed %q", got, failed)
		}
	}
}

// Only the checksum at the end of the archive shows why the function fails on its members.
func TestGarbledMembersAreOneFailedRecord(t *testing.T) {
	garbled := gz(t, tarOf(t, "a", "good", "b", "bad", "c", "bad", "d", "bad"))
	dir := directory(t, map[string]string{
		"1": garbled[:len(garbled)-8] + "12345678", "2": gz(t, tarOf(t, "a", "good")), "3": tarOf(t, "cut", string(make([]byte, 5<<20)))[:4<<20],
	})
	got, failed := quarantining(t, fileio.Process(engine.NewJob("test"), dir, func(_ *engine.Task, f fileio.File, r io.Reader, emit func(string)) error {
		if content, _ := io.ReadAll(r); string(content) != "good" {
			panic("it is bad")
		}
		emit(nameOf(f))
		return nil
	}, fileio.Members()), 2)
	if !slices.Equal(got, []string{"2:a"}) || len(failed) != 2 || !strings.Contains(failed[0], "damaged") || !strings.Contains(failed[1], "truncated") {
		t.Errorf("got %q, failed %q", got, failed)
	}
}

func TestZipDirectoryIsCounted(t *testing.T) {
	var members []string
	for i := range 120 {
		members = append(members, fmt.Sprint(i, strings.Repeat("n", 60_000)), "")
	}
	dir := directory(t, map[string]string{"x.zip": zipOf(t, members...)})
	_, err := local.CollectWith(t.Context(), fileio.Read(engine.NewJob("test"), dir, fileio.Members()), local.Config{MemoryBytes: 64 << 20, MaxFailedRecords: 1})
	expectError(t, err, "x.zip", "list of its members", "--memory")
}

func FuzzMembers(f *testing.F) {
	for _, archive := range []string{zipOf(f, "a", "1", "b", gz(f, "2")), tarOf(f, "a", "1", "b", "->"), gz(f, tarOf(f, "a", "1"))} {
		f.Add([]byte(archive))
	}
	f.Fuzz(func(t *testing.T, archive []byte) {
		name := storagetest.Put("fileio-fuzz", archive).Path
		files, err := local.CollectWith(t.Context(), fileio.Read(engine.NewJob("test"), name, fileio.Members()), local.Config{MemoryBytes: 64 << 20})
		if err != nil && (strings.Contains(err.Error(), "panic") || !strings.Contains(err.Error(), name)) {
			t.Fatal(err)
		}
		for _, file := range files {
			if int64(len(file.Content)) != file.Size {
				t.Errorf("%q has %d bytes, but its size is %d", file.Member, len(file.Content), file.Size)
			}
		}
	})
}
