package content_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"fletch/internal/base/files/content"
)

// encode writes a text in UTF-16, without a mark.
func encode(text string, order binary.AppendByteOrder) []byte {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return out
}

func TestLacksMark(t *testing.T) {
	for name, text := range map[string]string{
		"latin":       "Größe;Preis\r\n12;3,50\r\n",
		"cyrillic":    "Город,Население\nМосква,13010112\n",
		"chinese":     strings.Repeat("上海市人口二千四百萬", 6) + "\n",
		"emoji":       "mood\n😀\n",
		"japanese":    "東京では、さくらがさいています。\n",
		"hindi":       "भारत एक विशाल देश है और इसकी राजधानी नई दिल्ली है\n",
		"one word":    "oak",
		"no line end": "Москва река",
		"like ASCII":  "id,name\n1,你好\n",
	} {
		for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
			if head := encode(text, order); !content.LacksMark(head) || content.Plain(head, false) {
				t.Errorf("%s: %q passes for plain text", name, head)
			}
		}
	}
}

// Text with zero bytes that is not UTF-16 is not refused.
func TestBytesWithZeros(t *testing.T) {
	for _, head := range []string{
		"", "\x00", "a\x00b", "oak\x00elm\x00ash\x00", "ab\x00cd\x00", "Zoë\x00elm\x00", "\x1b[1mup\x1b[0m\n" + strings.Repeat("\x00", 101),
		strings.Repeat("100\t\x00\t\x00\t\x00\n", 200), strings.Repeat("Zoë\t\x00\t\x00\t\x00\t\x00\n", 200), // missing values in exports of databases
		strings.Repeat("\x00", 4096) + "the log goes on\n", "\x01\x00\x02\x00\x03\x00", "plain\nlines\n\x00\x00",
	} {
		if content.LacksMark([]byte(head)) {
			t.Errorf("%.40q is taken for UTF-16", head)
		}
	}
}

func TestPackingOf(t *testing.T) {
	var zip bytes.Buffer
	w := gzip.NewWriter(&zip)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for head, want := range map[string]content.Compression{
		zip.String():                           content.Gzip,
		"\x1f\x8b\x08\xff":                     content.Uncompressed, // reserved flags
		"\x28\xb5\x2f\xfd\x04":                 content.Zstd,
		"\x5e\x2a\x4d\x18\x04\x00\x00\x00":     content.Zstd,
		"BZh91AY&SY\x00\x00":                   content.Bzip2,
		"BZh9\x17\x72\x45\x38\x50\x90\x00\x00": content.Bzip2,
		"BZh9 is how a bzip2 file begins":      content.Uncompressed,
		"x\x9c\xcb\x4f\xcc\x06\x00":            content.Zlib,
		"x\x5e\xcb\x4f\xcc\x06\x00":            content.Zlib,
		"x\x01y\x01z\nx\x01a\x01b\n":           content.Uncompressed,
		"x^2 + y^2\n":                          content.Uncompressed,
		"x\xda\x80 is a letter\n":              content.Uncompressed,
		"\xfd7zXZ\x00\x00\x04":                 content.XZ,
		"":                                     content.Uncompressed,
		"text":                                 content.Uncompressed,
	} {
		if got := content.CompressionOf([]byte(head)); got != want {
			t.Errorf("%q has packing %d, want %d", head, got, want)
		}
	}
}

func TestNotText(t *testing.T) {
	tar := make([]byte, 512)
	copy(tar, "towns.txt")
	copy(tar[257:], "ustar\x0000")
	spices := strings.Repeat("salt\n", 51) + " mustard\n" // the letters "ustar" are where a tar archive has them
	for head, words := range map[string]string{
		"PK\x03\x04\x14\x00":        "zip archive (as .xlsx and .ods files are): read its members with fileio.Read",
		string(tar):                 "tar archive: read its members with fileio.Read",
		"%PDF-1.7\n":                "fileio.Read",
		"\xff\xd8\xff\xe0":          "fileio.Read",
		"GIF89a\x01\x00":            "", // it is read as text
		"PAR1\x15\x04\x15":          "Parquet",
		"SQLite format 3\x00":       "SQLite",
		"ORC\x0a\x00\x12":           "ORC",
		"ORC, ELF, GOBLIN\n1,2,3\n": "",
		"PAR1 is the first stock\n": "",
		"LZIPPED is no word\n":      "",
		spices:                      "",
		"":                          "",
		"name,size\n":               "",
	} {
		if got := content.NotText([]byte(head)); !strings.Contains(got, words) || (words == "") != (got == "") {
			t.Errorf("%.20q is %q, want %q", head, got, words)
		}
	}
}

func TestPlain(t *testing.T) {
	for _, c := range []struct {
		head string
		more bool
		want bool
	}{
		{"a\nb\n", false, true},
		{"a\r\nb", false, true},
		{"a\rb\r", false, false},
		{"a\r", true, true}, // \n may follow
		{"a\r", false, false},
		{"a\rb", true, false},
		{"", false, true},
		{"one line", true, true},
		{content.Mark + "a\n", false, true},
		{"a\x00\n\x00", false, false},
		{"\x1f\x8b\x08\x00", true, false},
		{"PK\x03\x04", true, false},
	} {
		if got := content.Plain([]byte(c.head), c.more); got != c.want {
			t.Errorf("%q: plain %v, want %v", c.head, got, c.want)
		}
	}
}

func TestNamedCompressed(t *testing.T) {
	for name, want := range map[string]bool{
		"a.csv": false, "a.csv.GZ": true, "a.gz/b": false, "s3://bucket/a?b.gz": true,
		"https://host.invalid/a.gz?raw=1": true, "http://host.invalid/get?file=a.gz": false,
	} {
		if have := content.NamedCompressed(name); have != want {
			t.Errorf("%s: %v", name, have)
		}
	}
}
