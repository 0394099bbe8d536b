package jsontext

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestInvalidUTF8 puts the bytes at each place of a word, and at the end of the text, which is read byte by byte.
func TestInvalidUTF8(t *testing.T) {
	const option, half = "source.Encoding", "half a surrogate pair"
	for odd, why := range map[string]string{
		"é": "", "\ufffd": "", `\ufffd`: "", `\ud83d\ude00`: "", `\\ud800`: "",
		"\xe9": option, "\xff\xfe": option, "\xe2\x82": option, "\xed\xa0\x80": option, "\xc3\\u00a9": option,
		`\n` + "\x80": option, `\udc00\ud800`: half, `\ud83d`: half,
	} {
		for before := range 10 {
			for _, after := range []string{"", strings.Repeat("z", 10)} {
				quoted := `"` + strings.Repeat("a", before) + odd + after + `"`
				var want string
				if err := json.Unmarshal([]byte(quoted), &want); err != nil {
					t.Fatal(err)
				}
				got, _, err := (&Text{Bytes: []byte(quoted + "\n")}).text(0)
				if why == "" && (err != nil || string(got) != want) {
					t.Errorf("%q became %q, %v, want %q", quoted, got, err, want)
				}
				if why != "" && (err == nil || !strings.Contains(err.Error(), why)) {
					t.Errorf("%q became %q, %v, want an error with %q", quoted, got, err, why)
				}
			}
		}
	}
	check(t, "{\"V\":[\"\xe9\"]}", false, func(string) bool { return false }, false)
}

// isAltered reports whether encoding/json puts U+FFFD into a string of a valid text. known is false if the text has
// that character itself.
func isAltered(text string) (altered, known bool) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		s, _ := token.(string)
		altered = altered || strings.Contains(s, "\ufffd")
	}
	return altered, !strings.Contains(text, "\ufffd") && !strings.Contains(strings.ToLower(text), "ufffd")
}

// TestIsUTF8 tries all sequences of four bytes at the limits of their classes, across the halves and the end of a block, and cut off.
func TestIsUTF8(t *testing.T) {
	const limits = "\x00\x7f\x80\x8f\x90\x9f\xa0\xbf\xc0\xc1\xc2\xdf\xe0\xe1\xec\xed\xee\xef\xf0\xf1\xf3\xf4\xf5\xff"
	const n = len(limits)
	for _, at := range []int{0, 14, 28, 29, 30, 31} {
		text := append(bytes.Repeat([]byte{'a'}, at+5), bytes.Repeat([]byte{0x80}, 64)...)
		for i := range n * n * n * n {
			text[at], text[at+1], text[at+2], text[at+3] = limits[i%n], limits[i/n%n], limits[i/n/n%n], limits[i/n/n/n]
			for end := at + 3; end <= at+5; end++ {
				if s := text[:end]; isUTF8(s) != utf8.Valid(s) {
					t.Fatalf("%q: got %t", s, isUTF8(s))
				}
			}
		}
	}
}

func FuzzIsUTF8(f *testing.F) {
	f.Add([]byte(strings.Repeat("aé東😀", 20)), uint8(31))
	f.Fuzz(func(t *testing.T, text []byte, spare uint8) {
		if s := text[:max(len(text)-int(spare), 0):len(text)]; isUTF8(s) != utf8.Valid(s) {
			t.Errorf("%q: got %t", s, isUTF8(s))
		}
	})
}
