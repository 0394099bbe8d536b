package fileref

import "testing"

func TestUnescape(t *testing.T) {
	for name, want := range map[string]string{
		"/a%20b/%C3%A4%3F": "/a b/ä?",
		"s3://b/a%2520b":   "s3://b/a%20b",
		"/100%/a%20b":      "/100%/a%20b",
		"/50%ab":           "/50%ab",
		"/50%00":           "/50%00",
		"s3://b/a%3Fb":     "s3://b/a%3Fb",
	} {
		if got := Unescape(name); got != want {
			t.Errorf("%s becomes %q, want %q", name, got, want)
		}
	}
}
