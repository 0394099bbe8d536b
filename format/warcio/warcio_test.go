package warcio

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/source"
	"fletch/local"
)

// page is the content that testdata/write.py archives.
var page = strings.Repeat("<p>Grüße</p>\r\n\r\nWARC/1.0\r\n", 3)

func TestReadsWhatWgetWrites(t *testing.T) {
	got, err := local.Collect(t.Context(), Read(engine.NewJob("test"), "testdata/wget.warc.gz", Types("response")))
	if err != nil || len(got) != 5 {
		t.Fatalf("got %d records, %v", len(got), err)
	}
	for _, r := range got {
		if resp, err := r.Response(); err != nil || resp.Status != 200 || resp.Body != page || resp.Header.Get("Content-Encoding") != path.Base(r.URL) {
			t.Errorf("%s: got %+v, %v", r.URL, resp, err)
		}
	}
}

func TestReadsWhatWarcioWrites(t *testing.T) {
	for _, name := range []string{"warcio.wet.gz", "dictionary.wet.zst", "compressed-dictionary.wet.zst"} {
		got, err := local.Collect(t.Context(), Read(engine.NewJob("test"), "testdata/"+name))
		if err != nil || len(got) != 3 {
			t.Fatalf("%s: got %d records, %v", name, len(got), err)
		}
		file, _ := filepath.Abs("testdata/" + name)
		for i, r := range got {
			want := Record{
				Type: "conversion", URL: fmt.Sprint("https://example.com/", i), Date: time.Date(2026, 5, 1, 10, 0, 0, 25e7, time.UTC),
				ID: fmt.Sprintf("<urn:x:%d>", i), ContentType: "text/plain", Content: page, Header: r.Header, File: file,
				Offset: int64(i * len("WARC/1.1\r\n"+string(r.Header)+"\r\n"+page+"\r\n\r\n")),
			}
			if r != want || r.Header.Get("WARC-Identified-Content-Language") != "deu" {
				t.Errorf("got %+v\nwant %+v", r, want)
			}
		}
	}
}

func TestMistakes(t *testing.T) {
	for want, option := range map[string]Option{"choose among": Types("responses"), "its field File": source.FileName("url")} {
		expectError(t, Read(engine.NewJob("test"), "in", option).Job().Err(), want)
	}
}
