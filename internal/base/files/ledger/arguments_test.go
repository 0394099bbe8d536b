package ledger_test

import (
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

// under sets the flags of the next runs, each as NAME=DIGEST.
func (o *output) under(flags ...string) *output {
	o.command.Flags = plan.Flags{}
	for _, flag := range flags {
		name, digest, _ := strings.Cut(flag, "=")
		o.command.Flags[name] = digest
	}
	return o
}

func TestOtherArgumentsStopOnlyASkip(t *testing.T) {
	o, empty := newOutput(t), file("/in/empty", "", 1)
	o.under("region=eu", "day=1").consume(a, empty)
	o.under("region=us", "day=1").expectStop("/in/a was consumed for out under other arguments (--region)", a, b)
	o.expectStop("other arguments (--region)", file("/in/done/a", "apple", 1))
	o.expect("/in/b", plain, b, empty)
	o.under("region=eu", "day=1").expect("/in/c", plain, a, c)
	o.expectStop("/in/b was consumed", a, b, c)
	o.under("region=eu").expectStop(`job.IgnoreFlags("day")`, a)
}

func TestChangedFileIsNoChangeOfArguments(t *testing.T) {
	o := newOutput(t)
	o.under("region=eu").consume(a)
	o.under("region=us").expectStop("has changed", file("/in/a", "apple", 2))
}

func TestAdoptionIsForGood(t *testing.T) {
	o := newOutput(t)
	o.under("v=1").consume(a, b)
	o.under("v=2").expect(nothing, adopt, a)
	o.expect("/in/c", plain, a, b, c)
	o.under("v=1").expect(nothing, plain, a, b, c)

	o.under("v=3").expect(stops, plain, c)
	o.expect(nothing, adopt, c)
	o.expect(nothing, plain, a, b, c)
	o.under("v=4").expect(stops, plain, a)
}

func TestAdoptionJoinsClasses(t *testing.T) {
	o := newOutput(t)
	o.under("v=1").consume(a)
	o.under("v=2").expect(nothing, adopt, a)
	o.under("v=3").consume(b)
	o.under("v=4").expect(nothing, adopt, b)
	o.expect(stops, plain, a, b)
	o.expect(nothing, adopt, a, b)
	for _, flag := range []string{"v=1", "v=2", "v=3", "v=4"} {
		o.under(flag).expect(nothing, plain, a, b)
	}
}

func TestAdoptionIsOfOneJob(t *testing.T) {
	o := newOutput(t)
	o.under("v=1").consume(a)
	o.under("v=2").expect(nothing, adopt, a)
	o.job = "second"
	o.under("v=1").consume(b)
	o.under("v=2").expectStop("other arguments", b)
}

func TestRereadUnderOtherArguments(t *testing.T) {
	o := newOutput(t)
	o.under("v=1").consume(a, b)
	o.under("v=2").expect("/in/a", reread, a)
	o.expect(nothing, plain, a)
	o.expectStop("/in/b was consumed", a, b)
}

// The job declares the flag only after some runs.
func TestIgnoredFlag(t *testing.T) {
	pageEachEntry(t)
	const ignored = "day=" + plan.IgnoredFlag
	o := newOutput(t)
	o.under("region=eu", "day=1").consume(a)
	o.under("region=eu", "day=2").consume(b)
	o.under("region=us", ignored).expectStop("other arguments (--region)", a, b)
	o.under("region=eu", ignored).expect("/in/c", plain, a, b, c)
	o.reads = 0
	_, _, err := o.list(plain, inputs{a, b, c})
	if o.check(err); o.reads > 0 {
		t.Errorf("the next listing reads %d pages", o.reads)
	}
}

func TestFilesWithoutFlagsBelongToTheNextRun(t *testing.T) {
	o := newOutput(t)
	o.consumeHashes(a)
	o.under("region=eu").expect("/in/b", plain, a, b)
	o.under("region=us").expectStop("other arguments", a)
}

func TestRestoreBringsBackArguments(t *testing.T) {
	o := newOutput(t)
	o.under("v=1").consume(a)
	o.under("v=2").expect("/in/a", reread, a)
	o.audit.Undone = []string{"c2"}
	o.under("v=3").expect(stops, plain, a)
	o.under("v=1").expect(nothing, plain, a)
}
