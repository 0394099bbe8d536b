package warcio

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fletch/engine/plan"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/storage/storagetest"
	"fletch/test/seed"
)

// withLength returns a record whose Content-Length has another value, or is absent if that is empty.
func withLength(content, length string) string {
	if length != "" {
		length = "Content-Length: " + length + "\r\n"
	}
	return strings.Replace(resources(content), fmt.Sprintf("Content-Length: %d\r\n", len(content)), length, 1)
}

func offBy(content string, n int) string { return withLength(content, fmt.Sprint(len(content)+n)) }

// salvaged reads files with a quarantine, and returns the offsets of what goes there.
func salvaged(t testing.TB, chunk int, texts ...string) (contents []string, rejected []int64, err error) {
	contents, err = readContents(t, chunk, inputtest.Ample(), texts, func(offset int64) bool {
		rejected = append(rejected, offset)
		return true
	})
	return contents, rejected, err
}

func gzEach(t testing.TB, records ...string) (file string) {
	for _, r := range records {
		file += gz(t, r)
	}
	return file
}

func TestWrongLengths(t *testing.T) {
	inner := resources("inner one", "inner two")
	for name, content := range map[string]string{
		"page":            status + "\r\n<p>The text of a page that has no archive in it.</p>",
		"version":         "A record begins with\r\n\r\nWARC/1.0\r\n\r\nand then it has some headers.",
		"archive":         inner,
		"download":        status + "\r\n" + inner,
		"chunked archive": chunked + fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(inner), inner),
		"quoted archive":  "For example:\r\n\r\n" + inner + "These are two records.",
		"cut archive":     status + "\r\n" + inner + resources(strings.Repeat("x", 5000))[:150],
		"three levels":    resources(inner, "inner three"),
	} {
		for kind, bad := range map[string]string{
			"short": offBy(content, -6), "very short": withLength(content, "3"),
			"long": offBy(content, 7), "beyond a record": offBy(content, 130), "huge": offBy(content, 1<<40),
			"absent": withLength(content, ""), "no number": withLength(content, "n/a"), "zero": withLength(content, "0"),
		} {
			want := []string{"one", inner, "three"}
			for _, at := range []int{0, 1, 3} {
				records := slices.Insert([]string{resources(want[0]), resources(want[1]), resources(want[2])}, at, bad)
				text, offset := strings.Join(records, ""), int64(len(strings.Join(records[:at], "")))
				files := []string{text, gzEach(t, records...)}
				if name == "download" {
					files = append(files, gz(t, text), string(storagetest.Zip(t, ".zst", []byte(text))))
				}
				got, rejected, err := salvaged(t, 7+at*100, files...)
				if err != nil || !slices.Equal(got, slices.Repeat(want, len(files))) ||
					!slices.Equal(rejected, slices.Repeat([]int64{offset}, len(files))) {
					t.Errorf("%s, %s, record %d: got %.12q without %d, %v", name, kind, at, got, rejected, err)
				}
			}
		}
	}
}

func TestMalformedForms(t *testing.T) {
	a, b, text := resources("a"), resources("b"), "the text of the record"
	bad, long := offBy(text, -2), resources(strings.Repeat("x", 200_000))
	for name, file := range map[string]string{
		"newlines":            strings.ReplaceAll(withLength(text, "")+a+b, "\r", ""),
		"short separators":    strings.ReplaceAll(withLength(text, "")+a+b, "\r\n\r\nWARC/", "\r\nWARC/"),
		"long separators":     strings.ReplaceAll(withLength(text, "")+a+b, "WARC/", "\r\n\r\nWARC/"),
		"padding":             bad + a + b + "\r\n\r\n",
		"garbage":             a + resources(text) + "garbage\n\n" + b,
		"interrupted headers": a + a[:45] + b,
		"interrupted content": long[:1<<16+87] + a + b,
		"endless headers":     a[:45] + strings.Repeat("a: b\n", maxHeaderBytes/4) + "\n" + a + b,
		"stripped archive":    offBy(strings.TrimSpace(resources(text, text)), -2) + a + b,
		"concatenated files":  gz(t, bad+a+record("request", "")) + gz(t, b+record("request", "")),
		"swallowed member":    gzEach(t, offBy(text, len(a)), a, b),
		"only members tell":   gzEach(t, withLength("\r\n\r\n"+strings.TrimSpace(a+a), ""), a, b),
		"another type":        a + strings.Replace(bad, "resource", "metadata", 1) + b,
	} {
		got, rejected, err := salvaged(t, lines.ChunkBytes, file)
		if err != nil || len(rejected) != 1 || !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("%s: got %.20q without %d, %v", name, got, rejected, err)
		}
	}
}

func TestSoundRecordsInSeveralMembers(t *testing.T) {
	inner := resources("inner")
	outer := resources(inner)
	body := len(outer) - len(inner) - 4
	got, err := contentsOf(t, 64, inputtest.Ample(), gzEach(t, outer[:body], outer[body:], inner[:9], inner[9:]))
	if err != nil || !slices.Equal(got, []string{inner, "inner"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestSoundRecordsWithoutSeparators(t *testing.T) {
	want := []string{"", status + "\r\n", "a"}
	got, err := contentsOf(t, 64, inputtest.Ample(), strings.ReplaceAll(resources(want...), "\r\n\r\nWARC/", "WARC/"))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestManyMalformedRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	var file strings.Builder
	var want []string
	const records = 300
	for i := range records {
		content := strings.Repeat(fmt.Sprint("record", i), 4+random.IntN(1<<random.IntN(17)))
		if miss := []int{0, 0, -1 - random.IntN(20), 5 + random.IntN(60)}[random.IntN(4)]; miss == 0 {
			want = append(want, content)
			file.WriteString(resources(content))
		} else {
			file.WriteString(offBy(content, miss))
		}
	}
	stored := plan.FileRange{Path: "test://0"}
	before := storagetest.BytesRead(stored)
	got, rejected, err := salvaged(t, lines.ChunkBytes, file.String())
	if err != nil || !slices.Equal(got, want) || len(rejected) != records-len(want) {
		t.Errorf("got %d records without %d, %v; want %d", len(got), len(rejected), err, len(want))
	}
	if read := storagetest.BytesRead(stored) - before; read > 3*int64(file.Len()) {
		t.Errorf("read %d bytes of a file with %d", read, file.Len())
	}
}

func FuzzMalformed(f *testing.F) {
	f.Add(offBy(resources("inner"), -6) + withLength("a", "") + resources("b"))
	f.Fuzz(func(t *testing.T, text string) {
		whole, rejected, err := salvaged(t, lines.ChunkBytes, text)
		parts, partsRejected, partsErr := salvaged(t, 7, text)
		if !slices.Equal(whole, parts) || !slices.Equal(rejected, partsRejected) || (err == nil) != (partsErr == nil) {
			t.Errorf("got %q, %v at once, but %q, %v in small chunks", whole, err, parts, partsErr)
		}
	})
}
