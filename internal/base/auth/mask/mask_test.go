package mask

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestText(t *testing.T) {
	const key = `sk-4f/9a+"Zq<7x W2kp9Rv`
	m := New([]string{"KEY=" + key, "PIN=p@ss1", "PEM=first line of it\nsecond line of it", "WIDE=日本語のひみつ", "LOGIN=anna\r\nhunter2\n"})
	for text, want := range map[string]string{
		"nothing: sk-4f p@ss":                     "nothing: sk-4f p@ss",
		key + key + ", " + key:                    "***, ***",
		"?key=" + url.QueryEscape(key) + "&id=1":  "?key=***&id=1",
		"/" + url.PathEscape(key) + "/1":          "/***/1",
		fmt.Sprintf("key %q", key):                `key "***"`,
		`{"key":"sk-4f/9a+\"Zq\u003c7x W2kp9Rv"}`: `{"key":"***"}`,
		"cut " + key[:8] + "...":                  "cut ***...",
		"..." + key[len(key)-8:]:                  "...***",
		"ann:p@ss1@host p%40ss1":                  "ann:***@host ***",
		"anna with hunter2":                       "*** with ***",
		"second line of it\n":                     "***\n",
		"日本語のひみつ, 日本誰 and 本語の":                    "***, *** and ***", // 誰 begins with the same two bytes as 語
	} {
		if have := m.Text(text); have != want {
			t.Errorf("%q became %q, want %q", text, have, want)
		}
	}
	for _, user := range []string{"a:", "an:", "ann:"} {
		basic := base64.StdEncoding.EncodeToString([]byte(user + key))
		if have := m.Text(basic); len(have) > 16 {
			t.Errorf("%s became %s", basic, have)
		}
	}
	if have := m.Counters(map[string]int64{"with " + key: 1, "with p@ss1": 2}); len(have) != 1 || have["with ***"] != 3 {
		t.Errorf("counters: %v", have)
	}
	if none := New([]string(nil)); none.Text(key) != key {
		t.Error("a job without secrets is masked")
	}
}

func FuzzText(f *testing.F) {
	f.Add("before ", "a secret é", " after")
	f.Add("\xe8", "\xaa\x9e12", "\x80")
	f.Fuzz(func(t *testing.T, before, secret, after string) {
		if len(secret) < MinBytes || strings.Contains(secret, "*") || strings.Trim(secret, "\n") == "" {
			return
		}
		text := before + secret + after
		have := New([]string{"A=" + secret}).Text(text)
		if strings.Contains(have, secret) || utf8.ValidString(text) && !utf8.ValidString(have) {
			t.Errorf("%q became %q", text, have)
		}
	})
}
