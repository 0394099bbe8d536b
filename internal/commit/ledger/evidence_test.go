package ledger_test

import (
	"fmt"
	"testing"

	"fletch/internal/commit/ledger"
)

// TestRecognition replaces a file by another, after each way in which an output can get its rows.
func TestRecognition(t *testing.T) {
	const reads = "reads"
	for _, test := range []struct {
		name                     string
		now                      ledger.Input
		consumed, hashed, loaded string
	}{
		{"unchanged", file("/in/1/a", "apple", 1), nothing, nothing, stops},
		{"touched", file("/in/1/a", "apple", 2), stops, stops, stops},
		{"moved down", file("/in/1/done/a", "apple", 1), nothing, stops, stops},
		{"moved with its directory", file("/in/done/1/a", "apple", 1), nothing, stops, stops},
		{"moved without its time", file("/in/1/done/a", "apple", 2), stops, reads, stops},
		{"renamed", file("/in/1/z", "apple", 1), nothing, reads, stops},
		{"gzip", file("/in/1/a.gz", gzipped("apple"), 1), stops, stops, stops},
		{"another compression", file("/in/1/a.zst", "opaque", 1), stops, stops, stops},
		{"only the same name", file("/in/1/more/a", "apricot", 2), reads, reads, reads},
		{"the next day", file("/in/2/a", "acorn", 2), reads, reads, reads},
		{"unrelated", b, reads, reads, reads},
	} {
		after := func(name string, write func(*output, ...ledger.Input), want string) {
			t.Run(test.name+"/"+name, func(t *testing.T) {
				o := newOutput(t)
				write(o, file("/in/1/a", "apple", 1))
				if want == reads {
					want = test.now.Name
				}
				if o.expect(want, plain, test.now); want == stops {
					o.expect(nothing, adopt, test.now)
				}
				o.expect("/in/c", plain, test.now, c)
			})
		}
		after("consumed", (*output).consume, test.consumed)
		after("hashed", (*output).consumeHashes, test.hashed)
		after("loaded", (*output).load, test.loaded)
	}
}

func TestGuessesInFormerRoots(t *testing.T) {
	for _, test := range []struct {
		root    string
		version int
		want    string
	}{
		{"/copy/", 2, stops},
		{"/day2/", 1, stops},
		{"/day2/", 2, "/day2/eu/a"},
	} {
		t.Run(fmt.Sprint(test.root, test.version), func(t *testing.T) {
			o, old := newOutput(t), file("/day1/eu/a", "apple", 1)
			o.root = "/day1/"
			o.consumeHashes(old)
			o.consume(file("/day1/b", "banana", 1))
			o.root = test.root
			o.expect(test.want, plain, file(test.root+"eu/a", "apple", test.version))
		})
	}
}

func TestCommonContent(t *testing.T) {
	for _, test := range []struct {
		name string
		now  ledger.Input
		want string
	}{
		{"another file", file("/in/1/c", "header", 3), "/in/1/c"},
		{"the next day", file("/in/2/a", "header", 3), "/in/2/a"},
		{"renamed", file("/in/1/c", "header", 1), nothing},
		{"gzip", file("/in/1/a.gz", gzipped("header"), 3), stops},
	} {
		for _, together := range []bool{true, false} {
			t.Run(fmt.Sprint(test.name, "/together=", together), func(t *testing.T) {
				o, first, second := newOutput(t), file("/in/1/a", "header", 1), file("/in/1/b", "header", 2)
				if together {
					o.consume(first, second)
				} else {
					o.consume(first)
					o.expect(second.Name, plain, first, second)
				}
				o.expect(test.want, plain, test.now)
			})
		}
	}
}

func TestMovedObjectIsInDoubt(t *testing.T) {
	o := newOutput(t)
	o.root = "s3://in/"
	o.consume(file("s3://in/a", "apple", 1))
	o.expect(stops, plain, file("s3://in/done/a", "apple", 1))
}

func TestVanishedFileExplainsOneMove(t *testing.T) {
	o, x, y := newOutput(t), file("/in/x", "apple", 1), file("/in/y", "apple", 1)
	o.consume(a)
	o.expect(stops, plain, x, y)
	o.expect(nothing, plain, x)
	o.expect("/in/y", plain, x, y)
}
