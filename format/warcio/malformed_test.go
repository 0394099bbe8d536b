package warcio

import (
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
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

// salvage is a task with a quarantine, and what it has read.
type salvage struct {
	probeTask
	contents []string
	rejected []int64
	warned   bool
}

func (s *salvage) Reject(_ string, offset int64, _ []byte, _ error) (bool, error) {
	s.rejected = append(s.rejected, offset)
	return true, nil
}

func (s *salvage) Warn(string) { s.warned = true }

func salvaged(t testing.TB, chunk int, texts ...string) (s *salvage, err error) {
	s = &salvage{probeTask: probeTask{&probe.Request{}}}
	s.contents, err = readContents(t, chunk, inputtest.Ample(), texts, s)
	return s, err
}

func gzEach(members ...string) string {
	var file strings.Builder
	w, _ := gzip.NewWriterLevel(&file, gzip.NoCompression)
	for _, text := range members {
		w.Reset(&file)
		w.Write([]byte(text))
		w.Close()
	}
	return file.String()
}

func pick[T any](random *rand.Rand, among ...T) T { return among[random.IntN(len(among))] }

// randomContent returns a page or an archive, whose records begin with "inner".
func randomContent(random *rand.Rand) string {
	text := strings.Repeat("x", 60+random.IntN(300))
	if random.IntN(3) > 0 {
		return pick(random, "", status+"\r\n", status+"\r\n"+text, text+separator+"end", page+separator+text)
	}
	inner := resources("inner one", "inner "+text)
	return pick(random, inner, status+"\r\n"+inner, "For example:"+separator+inner+"That is all.",
		chunked+fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", len(inner), inner), resources("inner\n"+inner))
}

// randomDamage returns a malformed record, its declared end if it has one, and the kind of damage.
func randomDamage(random *rand.Rand, content, gap string) (text string, end int, kind string) {
	kind, miss := pick(random, "near", "far", "invalid", "crash"), 0
	switch kind {
	case "near":
		miss = random.IntN(81) - 40
	case "far":
		miss = pick(random, -random.IntN(len(content)+1), random.IntN(2000), 1<<40)
	case "invalid":
		return strings.TrimSuffix(withLength(content, pick(random, "", "n/a")), separator) + gap, 0, kind
	}
	text = strings.TrimSuffix(offBy(content, miss), separator)
	if kind != "crash" {
		return text + gap, len(text) + miss, kind
	}
	headers := len(text) - len(content)
	cut := pick(random, headers, headers+len(status)+2, 25+random.IntN(headers))
	return text[:min(cut, len(text))], len(text), kind
}

// randomPacking returns a file with some records, and the kind of its compression.
func randomPacking(random *rand.Rand, records []string) (file, kind string) {
	text := strings.Join(records, "")
	switch kind = pick(random, "plain", "whole", "per record", "two parts", "blocks"); kind {
	case "whole":
		return gzEach(text), kind
	case "per record":
		return gzEach(records...), kind
	case "two parts":
		n := len(strings.Join(records[:random.IntN(len(records))], ""))
		return gzEach(text[:n], text[n:]), kind
	case "blocks":
		return gzEach(strings.SplitAfter(text, "\n")...), kind
	}
	return text, kind
}

// A sound file is read once. A malformed record costs no other one. Its inner records appear only with a warning, and
// not at all if its length is near or it has a gzip member.
func TestRandomDamage(t *testing.T) {
	random := seed.Rand(t)
	for range seed.Cases(500) {
		gap := pick(random, separator, separator, "", "\r\n", "\n\n", separator+separator, separator+"\x00\x00")
		lead, chunk := pick(random, "", "", "\r\n"), 7+random.IntN(2000)
		var want, records []string
		for i := range 4 + random.IntN(6) {
			want = append(want, randomContent(random))
			records = append(records, lead+strings.TrimSuffix(resources(want[i]), separator)+gap)
		}
		records[len(records)-1] += pick(random, "", separator)
		file, packing := randomPacking(random, records)
		stored := plan.FileRange{Path: "test://0"}
		before := storagetest.BytesRead(stored)
		contents, err := contentsOf(t, chunk, inputtest.Ample(), file)
		read := storagetest.BytesRead(stored) - before
		if err != nil || !slices.Equal(contents, want) || read > int64(len(file)) {
			t.Fatalf("%s %q: got %q from %d of %d bytes, %v", packing, records, contents, read, len(file), err)
		}

		at := random.IntN(len(records))
		bad, end, damage := randomDamage(random, randomContent(random), gap)
		records = slices.Insert(records, at, lead+bad)
		standard := lead+gap == separator
		if end > 0 && isAmbiguous(bad, strings.Join(records[at+1:], ""), end) {
			continue
		}
		file, packing = randomPacking(random, records)
		got, err := salvaged(t, chunk, file)
		isInner := func(c string) bool { return strings.HasPrefix(c, "inner") }
		own := slices.DeleteFunc(slices.Clone(got.contents), isInner)
		offset := int64(len(strings.Join(records[:at], "") + lead))
		if err != nil || !slices.Equal(own, want) || slices.Index(got.rejected, offset) != 0 {
			t.Fatalf("%s, %s at %d of %q: got %.20q without %d, %v",
				packing, damage, at, records, own, got.rejected, err)
		}
		evident := standard && (damage == "near" || packing == "per record")
		if len(own) < len(got.contents) && (evident || !got.warned) {
			t.Fatalf("%s, %s at %d of %q: got inner records", packing, damage, at, records)
		}
	}
}

// isAmbiguous reports whether a declared end happens to look right, or to be that of an inner archive.
func isAmbiguous(bad, rest string, end int) bool {
	text := bad + rest
	if end >= len(text)-2*nearBytes && end > len(bad)+40 { // near the padding
		return end <= len(text)+nearBytes
	}
	return beginsRecord([]byte(strings.TrimLeft(text[end:], blanks)))
}

func TestMalformedForms(t *testing.T) {
	a, b, text := resources("a"), resources("b"), "the text of the record"
	bad, long := offBy(text, -2), resources(strings.Repeat("x", 200_000))
	for name, file := range map[string]string{
		"newlines":            strings.ReplaceAll(withLength(text, "")+a+b, "\r", ""),
		"garbage":             a + resources(text) + "garbage\n\n" + b,
		"interrupted version": bad + a + "WARC/1" + b,
		"interrupted content": long[:1<<16+87] + a + b,
		"endless headers":     a[:45] + strings.Repeat("a: b\n", maxHeaderBytes/4) + "\n" + a + b,
		"cut archive":         offBy(a+long[:200], -2) + a + b,
		"last record":         a + b + offBy(a+a, 7),
		"zstd":                string(storagetest.Zip(t, ".zst", []byte(a+bad+b))),
		"another type":        a + strings.Replace(bad, "resource", "metadata", 1) + b,
	} {
		got, err := salvaged(t, lines.ChunkBytes, file, file)
		if err != nil || len(got.rejected) != 2 || !slices.Equal(got.contents, []string{"a", "b", "a", "b"}) {
			t.Errorf("%s: got %.20q without %d, %v", name, got.contents, got.rejected, err)
		}
	}
}

func TestManyMalformedRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	var file strings.Builder
	var want []string
	const records = 300
	for i := range records {
		content := strings.Repeat(fmt.Sprint("record", i), 4+random.IntN(1<<random.IntN(17)))
		if miss := []int{0, 0, -1 - random.IntN(20), 5 + random.IntN(40)}[random.IntN(4)]; miss == 0 {
			want = append(want, content)
			file.WriteString(resources(content))
		} else {
			file.WriteString(offBy(content, miss))
		}
	}
	stored := plan.FileRange{Path: "test://0"}
	before := storagetest.BytesRead(stored)
	got, err := salvaged(t, lines.ChunkBytes, file.String())
	if err != nil || !slices.Equal(got.contents, want) || len(got.rejected) != records-len(want) {
		t.Errorf("got %d records without %d, %v; want %d", len(got.contents), len(got.rejected), err, len(want))
	}
	if read := storagetest.BytesRead(stored) - before; read > 3*int64(file.Len()) {
		t.Errorf("read %d bytes of a file with %d", read, file.Len())
	}
}

func FuzzMalformed(f *testing.F) {
	f.Add(offBy(resources("inner"), -6) + withLength("a", "") + resources("b"))
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := salvaged(t, lines.ChunkBytes, text)
		parts, partsErr := salvaged(t, 7, text)
		same := slices.Equal(whole.contents, parts.contents) && slices.Equal(whole.rejected, parts.rejected)
		if !same || (err == nil) != (partsErr == nil) {
			t.Errorf("got %q, %v at once, but %q, %v in small chunks", whole.contents, err, parts.contents, partsErr)
		}
	})
}
