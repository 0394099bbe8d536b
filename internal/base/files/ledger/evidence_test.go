package ledger_test

import (
	"fmt"
	"testing"

	"fletch/internal/base/files/ledger"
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

func TestMovedAndChanged(t *testing.T) {
	long := noise(40 << 10)
	for name, test := range map[string]struct {
		before, now inputs
		want        string
	}{
		"compressed":       {inputs{a}, inputs{file("/in/a.gz", gzipped("apple pie"), 5)}, stops},
		"same beginning":   {inputs{file("/in/a", long, 1)}, inputs{file("/in/done/a", long+"more", 5)}, stops},
		"with a neighbour": {inputs{a, b}, inputs{file("/in/done/a", "apple", 1), file("/in/done/b", "bean", 5)}, stops},
		"the neighbour stays": {
			inputs{a, b}, inputs{a, file("/in/x/a", "apple", 4), file("/in/x/b", "bean", 5)}, "/in/x/a /in/x/b",
		},
		"another supplier":   {inputs{file("/in/eu/a", "apple", 1)}, inputs{file("/in/us/a.xz", "?", 2)}, "/in/us/a.xz"},
		"the original stays": {inputs{a, b}, inputs{b, file("/in/x/a", "apple", 1), file("/in/x/b", "bean", 5)}, "/in/x/b"},
		"the next day":       {inputs{file("/in/1/a", long, 1)}, inputs{file("/in/2/a", long+"more", 5)}, "/in/2/a"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOutput(t)
			o.consume(test.before...)
			o.expect(test.want, plain, test.now...)
		})
	}
}

func TestHashedFileMovesToASibling(t *testing.T) {
	o := newOutput(t)
	o.consumeHashes(file("/in/new/a", "apple", 1))
	o.expect(stops, plain, file("/in/done/a", "apple", 1), file("/in/new/b", "banana", 2))
}

func TestNumberedRotation(t *testing.T) {
	o := newOutput(t)
	for night := range 4 {
		var logs inputs
		for age := range night + 1 {
			logs = append(logs, file(fmt.Sprint("/in/log.", age), fmt.Sprint("night ", night-age), night-age))
		}
		o.expect("/in/log.0", reread, logs...)
	}
}

func TestFilesWithoutRows(t *testing.T) {
	for suffix, content := range map[string]string{".csv": "id,name\r\n", ".parquet": "PAR1xy\x02\x00\x00\x00PAR1"} {
		o := newOutput(t)
		o.consume(file("/in/monday"+suffix, content, 1))
		o.consume(file("/in/tuesday"+suffix, content, 2))
		o.expect(nothing, plain, file("/in/moved"+suffix, content, 1)) // its only line may be a row after all
		o.job = "second"
		o.consume(file("/in/other"+suffix, content, 3))
	}
}

func TestFixedTimeProvesNoMove(t *testing.T) {
	o := newOutput(t)
	o.consume(file("/in/stock-1.txt", "apple", 0))
	second := file("/in/stock-2.txt", "apple", 0)
	o.expect(stops, plain, second)
	o.expect(second.Name, reread, second)
	o.expect(stops, plain, file("/in/stock-3.txt", "apple", 0))
}

func TestSingleRecordIsNoHeader(t *testing.T) {
	for _, record := range []string{"17,apple\n", "apple;-0.5", "apple\t\"2026-05-01\"\n"} {
		o := newOutput(t)
		o.consume(file("/in/a.csv", record, 1))
		o.expect(stops, plain, file("/in/renamed.csv", record, 2))
	}
}
