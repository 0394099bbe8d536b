package ledger_test

import "testing"

// TestRecognition lists files after each way in which an output can get the rows of a. Where the output lacks a
// fingerprint, only a itself can show that the others are new.
func TestRecognition(t *testing.T) {
	for _, test := range []struct {
		name                     string
		now                      inputs
		consumed, hashed, loaded string
	}{
		{"unchanged", inputs{a}, nothing, nothing, stops},
		{"touched", inputs{file("/in/a", "apple", 2)}, stops, stops, stops},
		{"moved", inputs{file("/in/done/a", "apple", 1)}, nothing, stops, stops},
		{"moved without its time", inputs{file("/in/done/a", "apple", 2)}, stops, stops, stops},
		{"renamed", inputs{file("/in/z", "apple", 1)}, nothing, stops, stops},
		{"compressed", inputs{file("/in/a.gz", gzipped("apple"), 1)}, stops, stops, stops},
		{"copied to a later name", inputs{a, file("/in/z", "apple", 1)}, stops, stops, stops},
		{"copied to an earlier name", inputs{file("/in/0", "apple", 2), a}, stops, stops, stops},
		{"only the same name", inputs{file("/in/2/a", "acorn", 2)}, "/in/2/a", stops, stops},
		{"another in its place", inputs{b}, "/in/b", stops, stops},
		{"another beside it", inputs{a, b}, "/in/b", "/in/b", stops},
	} {
		after := func(name string, write func(*output, ...storedFile), want string) {
			t.Run(test.name+"/"+name, func(t *testing.T) {
				o := newOutput(t)
				write(o, a)
				if o.expect(want, plain, test.now...); want == stops && o.run(adopt, test.now...) == stops {
					t.Fatalf("--adopt stops: %v", o.stop)
				}
				o.expect("/in/c", plain, append(test.now, c)...)
			})
		}
		after("consumed", (*output).consume, test.consumed)
		after("hashed", (*output).consumeHashes, test.hashed)
		after("loaded", (*output).load, test.loaded)
	}
}

func TestFirstTrackedRunTakesMissingFingerprints(t *testing.T) {
	o := newOutput(t)
	o.consumeHashes(a)
	o.expect(nothing, plain, a)
	o.expectStop("begins with the content of /in/a", file("/in/z", "apple", 2))
	o.expect(nothing, plain, file("/in/done/a", "apple", 1))
}

func TestEmptyFileMayChange(t *testing.T) {
	o := newOutput(t)
	o.consume(file("/in/a", "", 1), file("/in/b", "", 1))
	o.consume(a)
}

// A file that moves to a known name has changed.
func TestNumberedRotation(t *testing.T) {
	o := newOutput(t)
	o.consume(file("/in/log.0", "tuesday", 2), file("/in/log.1", "monday", 1))
	logs := inputs{file("/in/log.0", "wednesday", 3), file("/in/log.1", "tuesday", 2), file("/in/log.2", "monday", 1)}
	o.expectStop("(likewise /in/log.1)", logs...)
	o.expect("/in/log.0 /in/log.1", reread, logs...)
}
