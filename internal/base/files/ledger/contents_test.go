package ledger_test

import (
	"bytes"
	"compress/zlib"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/internal/base/files/storagetest"
)

const headBytes = 32 << 10

// contents generates the contents of files.
type contents struct {
	*rand.Rand
	t        *testing.T
	isBinary bool
}

// of returns a content with a length. Text ends in a letter, and binary data begins with a zero.
func (g contents) of(length int) string {
	const letters = "abcdefghijklmnopqrstuvwxyz\n"
	text := make([]byte, length)
	for i := range text {
		if text[i] = letters[g.IntN(len(letters))]; g.isBinary {
			text[i] = byte(g.Uint32())
		}
	}
	if g.isBinary {
		text[0] = 0
	} else {
		text[length-1] = 'z'
	}
	return string(text)
}

// grown appends records.
func (g contents) grown(content string) string {
	if !g.isBinary && !strings.HasSuffix(content, "\n") {
		content += []string{"\n", "\r\n"}[g.IntN(2)]
	}
	return content + g.of(1+g.IntN([]int{3, len(content), 2 * headBytes}[g.IntN(3)]))
}

// stored compresses a content in any way, or not at all.
func (g contents) stored(content string) string {
	switch g.IntN(6) {
	case 0:
		return string(storagetest.Zip(g.t, ".gz", []byte(content[:len(content)/2]), []byte(content[len(content)/2:])))
	case 1:
		return string(storagetest.Zip(g.t, ".zst", []byte(content)))
	case 2:
		var packed bytes.Buffer
		w := zlib.NewWriter(&packed)
		_, _ = w.Write([]byte(content))
		_ = w.Close()
		return packed.String()
	}
	return content
}

func changedAt(content string, i int) string {
	if content[i] == 'A' {
		return content[:i] + "B" + content[i+1:]
	}
	return content[:i] + "A" + content[i+1:]
}

// A new file stops the job if and only if it begins with the first 32 KiB of another one, consumed or new.
func TestRepeatedContent(t *testing.T) {
	lengths := []int{1, 2, 3 * headBytes}
	for anchor := 16; anchor <= headBytes; anchor *= 2 {
		lengths = append(lengths, anchor-1, anchor, anchor+1)
	}
	for seed, kind := range []string{"binary", "lines", "lines without a final break"} {
		for _, length := range lengths {
			t.Run(fmt.Sprint(kind, "/", length), func(t *testing.T) {
				g := contents{rand.New(rand.NewPCG(uint64(seed), uint64(length))), t, kind == "binary"}
				content := g.of(length)
				if kind == "lines" {
					content = content[:length-1] + "\n"
				}
				checkRepeats(g, content)
			})
		}
	}
}

func checkRepeats(g contents, content string) {
	head, first := content[:min(len(content), headBytes)], file("/in/m", g.stored(content), 1)
	hasFirst := newOutput(g.t)
	hasFirst.consume(first)
	for _, other := range []struct{ name, content string }{
		{"equal", content},
		{"grown", g.grown(content)},
		{"changed anywhere", changedAt(content, g.IntN(len(head)))},
		{"changed at the end of the head", g.grown(changedAt(content, len(head)-1))},
		{"changed at the end", changedAt(content, len(content)-1)},
		{"shorter", content[:len(content)-1]},
	} {
		second := file([]string{"/in/a", "/in/z"}[g.IntN(2)], g.stored(other.content), 2)
		check := func(o *output, files ...storedFile) {
			_, _, err := o.list(plain, files)
			repeats := err != nil && strings.Contains(err.Error(), "begins with the content of /in/")
			if want := strings.HasPrefix(other.content, head); repeats != want || err != nil && !want {
				g.t.Errorf("%s, among %d files: got %v, want a stop: %t", other.name, len(files), err, want)
			}
		}
		check(hasFirst, second)
		if other.name != "shorter" { // which the first one may repeat
			check(newOutput(g.t), first, second)
		}
	}
}

// Go has no encoders for these formats.
func TestRepeatedContentInBzip2AndXZ(t *testing.T) {
	for _, digits := range []string{
		"425a683931415926535903433ae000000151000010000430002000219a68334d173c5dc914e142400d0ceb80",
		"fd377a585a000004e6d6b4460200210116000000742fe5a3010003612c620a000f3f2aecc5dd331600011c046f2c9cc1" +
			"1fb6f37d010000000004595a",
	} {
		o := newOutput(t)
		packed, err := hex.DecodeString(digits)
		o.check(err)
		o.consume(file("/in/a", string(packed), 1))
		o.expectStop("begins with the content of /in/a", file("/in/b", "a,b\nc,d\n", 2))
		o.consume(file("/in/b", "a,c\n", 2))
	}
}

func TestLongerLineIsAnotherRecord(t *testing.T) {
	o := newOutput(t)
	o.consume(file("/in/a", "1\n2", 1))
	o.consume(file("/in/b", "1\n23\n", 2))
}

func TestFilesWithoutRecords(t *testing.T) {
	o := newOutput(t)
	o.consume(file("/in/a", header, 1), file("/in/b", header, 2), file("/in/c", header+"1,apple\n", 3))
	o.consume(file("/in/d", header, 4), file("/in/e", gzipped(""), 5), file("/in/f", header+"2,banana\n", 6))
	o.consume(file("/in/g", gzipped(""), 7))
	o.expectStop("content of /in/c", file("/in/h", header+"1,apple\n3,coconut\n", 8))
}

func TestMoves(t *testing.T) {
	long := "\x00" + noise(3*headBytes)
	was := file("/in/a", long, 1)
	for name, test := range map[string]struct {
		now  inputs
		want string
	}{
		"moved":              {inputs{file("/in/b", long, 1)}, nothing},
		"the original stays": {inputs{was, file("/in/b", long, 1)}, stops},
		"another time":       {inputs{file("/in/b", long, 2)}, stops},
		"another size":       {inputs{file("/in/b", long[:headBytes]+long, 1)}, stops},
		"another end":        {inputs{file("/in/b", changedAt(long, len(long)-1), 1)}, stops},
		"another beginning":  {inputs{file("/in/b", changedAt(long, 9), 1)}, "/in/b"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOutput(t)
			o.consume(was)
			o.expect(test.want, plain, test.now...)
		})
	}
}

func TestVanishedFileExplainsOneMove(t *testing.T) {
	o, x, y := newOutput(t), file("/in/x", "apple", 1), file("/in/y", "apple", 1)
	o.consume(a)
	o.expect(stops, plain, x, y)
	o.expect(nothing, plain, x)
	o.expectStop("content of /in/x", x, y)
	o.expect(nothing, plain, y)
	o.expect(nothing, plain, a)
}

func TestEqualFilesMoveTogether(t *testing.T) {
	o := newOutput(t)
	o.expect("/in/a /in/b", reread, a, file("/in/b", "apple", 1))
	o.expect(nothing, plain, file("/in/done/a", "apple", 1), file("/in/done/b", "apple", 1))
}
