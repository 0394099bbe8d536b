package ledger_test

import "testing"

func TestTwoJobsKeepTheirPositions(t *testing.T) {
	o := newOutput(t)
	o.consume(a)
	o.job = "second"
	o.expect(stops, plain, a, b)
	o.expect("/in/a /in/b", reread, a, b)
	o.job = "job"
	o.expect("/in/b /in/c", plain, a, b, c)
	o.job = "second"
	o.expect("/in/c", plain, a, b, c)

	o.audit.Undone = []string{"c4"}
	o.job = "job"
	o.expect(nothing, plain, a, b, c)
	o.job = "second"
	o.expect("/in/c", plain, a, b, c)
}

func TestRenamedJobContinues(t *testing.T) {
	o := newOutput(t)
	o.consume(a)
	o.job = "renamed"
	moved := file("/in/done/a", "apple", 1)
	o.expectStop("job job has consumed", moved, b)
	o.expect("/in/b", adopt, moved, b)
	o.job = "job"
	o.expect("/in/c", plain, moved, b, c)
}

func TestJobsWithoutEntriesShareAPosition(t *testing.T) {
	o := newOutput(t)
	o.consumeHashes(a)
	o.job = "second"
	o.consumeHashes(b)
	o.expect("/in/c", plain, a, b, c)
	o.job = "job"
	o.expect(stops, plain, a, b, c) // no entry says which job has consumed the files without fingerprints
	o.expect(nothing, adopt, a, b, c)
	o.expect(nothing, plain, a, b, c)
}

func TestDamagedPosition(t *testing.T) {
	for name, damage := range map[string]func([]byte) []byte{
		"manifest": func(value []byte) []byte { return value[1:] },
		"index":    func(value []byte) []byte { return value[:len(value)-1] },
	} {
		t.Run(name, func(t *testing.T) {
			o := newOutput(t)
			o.consume(a)
			o.job = "second"
			o.consume(b)
			o.value = damage(o.value)
			o.expect(stops, plain, b)
			o.expect(nothing, adopt, b)
			o.expect("/in/c", plain, b, c)
			o.job = "job"
			o.expect(stops, plain, a)
		})
	}
}
