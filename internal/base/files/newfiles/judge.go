package newfiles

import (
	"cmp"
	"slices"

	"fletch/internal/base/files/ledger"
)

// doubt is a reason why a run can neither read nor skip a file.
type doubt int

const (
	none           doubt = iota
	otherArguments       // it was consumed under these
	loadedAgain          // it is consumed, and the run is a load
	changed
	mixed       // a compaction has put rows of it and of consumed parts together
	stale       // it replaces a consumed part
	repeated    // it begins with a consumed file
	repeatedNew // or with another new one
	copied      // it was compacted from new parts of another output
	loaded      // an untracked load has read it
	rival       // another job has consumed it
	divided     // only some outputs have consumed it
)

// mayDouble reports whether an output that is computed again for half a commit may have the file's rows. The try that
// decided has answered the other doubts.
func (d doubt) mayDouble() bool { return d == otherArguments || d == divided || d == loaded }

// finding is what the outputs say about a file.
type finding struct {
	file     *File
	doubt    doubt
	consumed bool
	was      string // the file that it is or resembles, if any
	// These are of the output that has the doubt.
	output   string
	evidence ledger.Evidence
	lacking  string // another output, if the doubt is divided
}

// judge combines the findings of all outputs.
func (c *chooser) judge(f *File) finding {
	var doubtful, consumed, unread *finding // the first of each
	for k := range c.Outputs {
		switch one := c.judgeFor(f, k); {
		case one.doubt != none:
			doubtful = cmp.Or(doubtful, &one)
		case one.consumed:
			consumed = cmp.Or(consumed, &one)
		default:
			unread = cmp.Or(unread, &one)
		}
	}
	all := *cmp.Or(doubtful, consumed, unread)
	if all.consumed && unread != nil && f.Size > 0 {
		all.doubt, all.lacking = divided, unread.output
	}
	return all
}

func (c *chooser) judgeFor(f *File, output int) finding {
	o, e := &c.Outputs[output], f.Evidence[output]
	one := finding{file: f, consumed: e.Consumed, was: e.Was, output: o.Name, evidence: e}
	isReplacement := func(s *ledger.Stale) bool { return s.Replaces(f.Input) }
	switch {
	case e.Consumed && c.Loads && f.Size > 0:
		one.doubt = loadedAgain
	case e.Other != nil && f.Size > 0:
		one.doubt = otherArguments
	case e.Consumed:
	case slices.ContainsFunc(c.Stale, isReplacement):
		one.doubt = stale
	case e.Changed:
		one.doubt = changed
	case e.Mixed:
		one.doubt = mixed
	case !f.MayRepeat && e.Repeats != "":
		one.doubt, one.was = repeated, e.Repeats
	case e.Load != nil:
		one.doubt, one.was = loaded, f.Name
	case e.Rival != "" && (!e.RivalContent || !f.MayRepeat):
		one.doubt = rival
	case e.Copied != "":
		one.doubt = copied
	case f.Repeats != "":
		one.doubt, one.was = repeatedNew, f.Repeats
	}
	return one
}
