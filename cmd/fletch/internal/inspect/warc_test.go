package inspect

import (
	"strings"
	"testing"
)

func TestWARC(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "crawl.gz", strings.Repeat("WARC/1.1\r\nWARC-Type: conversion\r\nWARC-Date: 2026-05\r\nContent-Length: 2\r\n\r\nhi\r\n\r\n", 3))
	in := open(t, "crawl.gz", Config{})
	source, _ := in.Source()
	if in.Rows != 3 || source.Read("p") != "warcio.Read(job, p)" || source.Types != "type Record = warcio.Record\n" || source.UsesTime {
		t.Errorf("%d rows, read by %s into %s", in.Rows, source.Read("p"), source.Types)
	}
	if got := lines(t, in, 1)[0]; !strings.HasPrefix(got, `{"type":"conversion","url":"","date":"2026-05-01T00:00:00Z","id":"","content_type":"","content":"hi",`) {
		t.Errorf("the first record is %s", got)
	}
}
