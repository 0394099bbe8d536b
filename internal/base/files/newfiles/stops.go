package newfiles

import (
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
)

// stop returns the error for some findings. A flag applies to all, so it describes one of each kind.
func stop(findings []finding) error {
	var kinds []string
	for len(findings) > 0 {
		first := findings[0]
		var others []string
		var redos []ledger.Run
		for _, f := range findings {
			if f.advice == first.advice && f.redo != nil {
				redos = append(redos, *f.redo)
			}
		}
		findings = slices.DeleteFunc(findings[1:], func(f finding) bool {
			if f.advice == first.advice {
				others = append(others, f.file)
			}
			return f.advice == first.advice
		})
		if len(others) > 0 {
			first.why += " (likewise " + names(others, namesInErrors, 0) + ")"
		}
		if len(redos) > 0 {
			first.advice = advice(RedoAdvice(redos)) + ", which replaces the old rows; or " + first.advice
		}
		kinds = append(kinds, fmt.Sprintf("input %s %s: %s", first.file, first.why, first.advice))
	}
	if len(kinds) == 1 {
		return fault.Permanentf("%s", kinds[0])
	}
	return fault.Permanentf("a flag applies to all of the following, so if they need different ones, move some files away "+
		"for that run: %s", strings.Join(kinds, ". Also, "))
}

// checkBlind returns an error if an output can't tell which files it has.
func (c *chooser) checkBlind() error {
	for _, o := range c.Outputs {
		if why := o.whyBlind(); why != "" && !o.Done && !c.Adopt && !c.Reread {
			return fault.Permanentf("OnlyNewFiles can't tell which files are new for %s, because %s. If it has the rows of "+
				"all present input files, run the job once with --adopt, after which they are never read, so first "+
				"move away any unread ones; if it has none of them, run it once with --reread; "+
				"otherwise %s",
				o.Name, why, RebuildAdvice)
		}
	}
	return nil
}

// checkRestored returns an error if a restore has removed rows that the job can't write again.
func (c *chooser) checkRestored() error {
	for _, o := range c.Outputs {
		isGap := func(e *ledger.Entry) bool { return slices.Contains(o.Gaps, e.ID()) }
		missing, repairs := c.unlisted(slices.DeleteFunc(slices.Concat(o.Restored, o.Missed), isGap))
		switch {
		case o.Done || len(missing) == 0:
		case !o.Extends && len(o.Restored) == 0: // it may be removed on purpose, once its rows are processed
			const text = "%s lacks the rows of %s, which the job does not find: unless that output was removed on " +
				"purpose, repeat the runs that have read them"
			c.Warnings = append(c.Warnings, fmt.Sprintf(text, o.Name, Names(missing)))
		case c.Adopt:
			c.adopted = append(c.adopted, missing...)
		case !c.partial && (!repairs || slices.ContainsFunc(missing, c.isListed)):
			return fault.Permanentf("a restore of %s has removed the rows of %s, which the job does not find: put these "+
				"files back, or repeat the runs that have read them; or run the job once with --adopt, "+
				"which gives up their rows",
				o.Name, names(missing, namesInErrors, 0))
		}
	}
	return nil
}

// unlisted returns the files that some entries have consumed, and that are not listed, and whether others are.
func (c *chooser) unlisted(entries []*ledger.Entry) (missing []string, others bool) {
	byHead := map[string][]ledger.Input{}
	for i := 0; i < len(c.Files) && len(entries) > 0; i++ {
		byHead[c.Files[i].Head] = append(byHead[c.Files[i].Head], c.Files[i].Input)
	}
	for _, e := range slices.Backward(entries) {
		for _, in := range e.Inputs {
			switch {
			case in.Use != ledger.Consumed || in.Head == "":
			case c.byName[in.Name] != nil || slices.ContainsFunc(byHead[in.Head], in.SameContent):
				others = true
			default:
				missing = append(missing, in.Name)
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing), others
}

// CheckLoad returns an error if a full load would append files that the job's incremental runs have consumed.
func CheckLoad(facts Facts) error {
	c := newChooser(facts, Request{})
	for k, o := range c.Outputs {
		var repeated []string
		for i := range c.Files {
			if f := c.judgeFor(&c.Files[i], k); f.standing != absent && !f.ofRival {
				repeated = append(repeated, c.Files[i].Name)
			}
		}
		if len(repeated) > 0 {
			return RepeatedLoad(names(repeated, namesInErrors, 0), o.Name)
		}
	}
	return nil
}

// RepeatedLoad returns the error for a full load of inputs that an output already has.
func RepeatedLoad(inputs, output string) error {
	return fault.Permanentf("this run reads all its input, but incremental runs have already written %s to %s: let those "+
		"read the rest; or run this one with --reread, which appends these rows a second time", inputs, output)
}

// report names the files that were not simply read.
func (c *chooser) report() {
	say := func(to *[]string, files []string, more int, text string) {
		if len(files) > 0 {
			*to = append(*to, fmt.Sprintf(text, names(files, namesInWarnings, more)))
		}
	}
	say(&c.Warnings, c.adopted, c.Unnamed, "--adopt skips %s: any of their rows that an output lacks stay missing")
	say(&c.Warnings, c.reread, 0, "the job rereads %s: any of their rows that an output has are written again")
	say(&c.Warnings, c.alike, 0, "the job reads %s, although a consumed file that still exists has that name and content")
	say(&c.Notes, c.moved, 0, "consumed files were moved or compacted, and are not read again: %s")
	for _, o := range c.Outputs {
		if o.Continues != "" {
			const text = "--adopt skips all files that job %s consumes for %s, now and later"
			c.Warnings = append(c.Warnings, fmt.Sprintf(text, o.Continues, o.Name))
		}
	}
}

// How many files a message names. The end of a long error is cut off, and has the advice.
const namesInErrors, namesInWarnings = 3, 20

// Names lists files for a warning.
func Names(files []string) string { return names(files, namesInWarnings, 0) }

func names(files []string, most, more int) string {
	text := strings.Join(files[:min(len(files), most)], ", ")
	if more += max(len(files)-most, 0); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
