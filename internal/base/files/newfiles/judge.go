package newfiles

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/ledger"
)

// standing says whether the outputs have the rows of a file.
type standing int

const (
	absent standing = iota
	present
	doubtful  // they may have them, or some of them
	divided   // some outputs have them, and others don't
	abandoned // likewise, and the user has accepted that
)

// finding is the standing of a file, with its reason.
type finding struct {
	standing
	file    string
	output  string
	was     string // the consumed file that it is or resembles, if any
	ofRival bool   // only another job has consumed it
	// why and advice are for a stop.
	why    string
	advice advice
	redo   *ledger.Run // the run whose redo would settle it, if any
}

// advice is the way out of a stop. Each says what a flag does to the rows.
type advice string

const (
	changedAdvice advice = "restore it, with its modification time or version, and deliver any additions as a new " +
		"file; or " + RebuildAdvice + "; or run the job once with --adopt, which loses the changed rows; " +
		"or once with --reread, which appends any unchanged rows a second time"
	eitherAdvice advice = "if the outputs have these rows, run the job once with --adopt, after which such files " +
		"are never read; if they are new rows, run it once with --reread"
	rivalAdvice advice = "if this is that job under another name, run it once with --adopt, after which such " +
		"files are never read; if it makes other rows, run it once with --reread, and both keep their own positions"
	mixedAdvice advice = RebuildAdvice + "; or run the job once with --adopt, which loses the unread " +
		"rows of such files; or once with --reread, which appends their other rows a second time"
	aloneAdvice   advice = "run the job for each output alone, with a new run name or none, and then as before"
	dividedAdvice advice = aloneAdvice +
		"; or run it once with --adopt, after which the outputs that lack the rows of such files never get them"
)

// judge combines the findings of the outputs that the job writes.
func (c *chooser) judge(f *File) finding {
	var found [divided]*finding // the first of each standing
	var rival *finding          // it is not among them
	var others []*Output        // that don't have it as it is now
	repaired := false
	for k := range c.Outputs {
		o := &c.Outputs[k]
		if o.Done {
			continue
		}
		one := c.judgeFor(f, k)
		if one.standing == present || f.Evidence[k].Known {
			one.redo = f.Evidence[k].Reader
		}
		if one.standing != present {
			others = append(others, o)
		}
		if one.output = o.Name; one.ofRival {
			rival = cmp.Or(rival, &one)
		} else {
			found[one.standing] = cmp.Or(found[one.standing], &one)
		}
		repaired = repaired || o.Repaired && f.Evidence[k].Same
	}
	all := *cmp.Or(found[doubtful], found[present], rival, found[absent], &finding{})
	lacking := cmp.Or(found[absent], rival)
	switch all.file = f.Name; {
	case found[present] != nil && isAbandoned(found[present].redo, others):
		all.standing, all.was, all.redo = abandoned, found[present].was, found[present].redo
	case all.ofRival: // the other job need not have all outputs
	case all.standing != absent && lacking != nil:
		all.why = fmt.Sprintf("has been consumed by %s, but not by %s", all.output, lacking.output)
		all.standing, all.advice = divided, dividedAdvice
	case all.advice == changedAdvice && repaired: // the user has accepted that with --recompute
		all.standing = present
	case all.standing == doubtful && found[present] != nil:
		all.why += ", and " + found[present].output + " has consumed it as it is now"
		all.standing, all.advice = divided, "if all outputs have these rows, --adopt is exact. Otherwise, "+dividedAdvice
	}
	hasRival := func(e ledger.Evidence) bool { return e.Rival != "" }
	if all.standing == divided && slices.ContainsFunc(f.Evidence, hasRival) {
		all.advice = aloneAdvice // --adopt would also continue the other job's position
	}
	return all
}

// judgeFor returns the finding for one output. Call it once: a vanished file vouches for only one listed file.
func (c *chooser) judgeFor(f *File, output int) finding {
	o, e := &c.Outputs[output], &f.Evidence[output]
	doubt := func(way advice, why string, args ...any) finding {
		return finding{standing: doubtful, why: fmt.Sprintf(why, args...), advice: way}
	}
	lineage := cmp.Or(e.Lineage, &ledger.Lineage{Unread: true})
	switch {
	case e.Same, lineage.Consumed && !lineage.Unread && !e.Known:
		return finding{standing: present}
	case e.Known:
		return c.judgeChanged(f, output)
	case (lineage.Consumed || lineage.PartlyLoaded) && !o.Upserts:
		return doubt(mixedAdvice, "was compacted from parts of which %s has consumed only some", o.Name)
	case lineage.Rebuilt && !o.Upserts:
		return doubt(mixedAdvice, "is in a directory that was rebuilt or restored, and %s has consumed the "+
			"earlier parts", o.Name)
	case lineage.Unknown && !o.Upserts:
		return doubt(eitherAdvice, "may have been compacted from consumed parts, but its directory has lost that record")
	case !lineage.Unread: // it has no rows
		return finding{}
	}
	found := c.judgeTwins(f, output)
	switch {
	case found.standing != absent:
	case e.Load != nil && !o.Upserts:
		found = doubt(eitherAdvice, "was part of the full load of %s by %v", o.Name, e.Load.Run)
		found.was = f.Name
	case e.Rival != "":
		found = doubt(rivalAdvice, "is, or equals, a file that job %s has consumed for %s", e.Rival, o.Name)
		found.ofRival = true
	}
	if found.standing == doubtful && e.Changed {
		found.why += ", and has changed since"
		found.advice = "--adopt would lose the changes, so first restore it. Then, " + found.advice
	}
	return found
}

// judgeChanged returns the finding for a consumed name with another version.
func (c *chooser) judgeChanged(f *File, output int) finding {
	if found := c.judgeTwins(f, output); found.standing == present && found.was != f.Name { // as when logs are rotated
		return found
	}
	why := "has changed since output " + c.Outputs[output].Name + " consumed it"
	if slices.Contains(f.Evidence[output].Twins, ledger.Twin{Name: f.Name}) {
		why += " (perhaps only in its time, and then --adopt is exact)"
	}
	return finding{standing: doubtful, why: why, advice: changedAdvice}
}

func (c *chooser) judgeTwins(f *File, output int) (found finding) {
	e, claimed := &f.Evidence[output], c.claimed[output]
	for _, twin := range e.Twins {
		twin.Gone = twin.Gone || c.isReplaced(twin.Name, output)
		sameName := f.isNamedLike(twin)
		// The whole input may have been copied, or mounted a second time. The next day's directory is neither.
		relocated := sameName && !c.isListed(twin.Name) &&
			(twin.Guessed || !c.isNextInSeries(f.Name, twin))
		beside := path.Dir(f.Name) == path.Dir(twin.Name) // as after gzip --keep
		duplicated := sameName && (beside || twin.Identical && !ledger.InSeries(f.Name, twin.Name))
		switch {
		case twin.Gone && twin.Identical && !claimed[twin.Name] && (sameName || e.Lineage == nil):
			claimed[twin.Name] = true
			return finding{standing: present, was: twin.Name}
		case found.standing == doubtful, e.Lineage != nil && !sameName: // the lineage shows that it is another part
		case twin.Changed:
			if twin.Gone && e.Lineage == nil && (twin.Neighbour == "" || c.gone[twin.Neighbour]) {
				why := fmt.Sprintf("has changed since output %s consumed it as %s", c.Outputs[output].Name, twin.Name)
				found = finding{standing: doubtful, was: twin.Name, why: why, advice: changedAdvice}
			}
		case duplicated || twin.Gone || relocated:
			why := fmt.Sprintf("has the %s of %s, which %s has consumed",
				f.likeness(twin), cmp.Or(twin.Name, "a file"), c.Outputs[output].Name)
			found = finding{standing: doubtful, was: twin.Name, why: why, advice: eitherAdvice}
		case sameName && !twin.Guessed:
			found.was = twin.Name
		}
	}
	return found
}

// isReplaced reports whether a new file has taken the name of a consumed one, as when a log is rotated.
func (c *chooser) isReplaced(name string, output int) bool {
	f := c.byName[name]
	return f != nil && f.Evidence[output].Known && !f.Evidence[output].Same
}

// isNextInSeries reports whether a file is in another day's or batch's directory than its twin.
func (c *chooser) isNextInSeries(name string, twin ledger.Twin) bool {
	return ledger.OfOtherDates(name, twin.Name) || ledger.InSeries(name, twin.Name) && !c.copied && !twin.Identical
}

func (f *File) isNamedLike(twin ledger.Twin) bool {
	return f.Stem() == ledger.Input{Name: twin.Name}.Stem()
}

// looksCopied reports whether several files, and most of them, have the base names and contents of consumed ones.
func looksCopied(files []File) bool {
	copies := 0
	for i := range files {
		hasTwin := func(e ledger.Evidence) bool { return slices.ContainsFunc(e.Twins, files[i].isNamedLike) }
		if slices.ContainsFunc(files[i].Evidence, hasTwin) {
			copies++
		}
	}
	return copies > max(len(files)/2, 1)
}

func (f *File) likeness(twin ledger.Twin) string {
	switch {
	case twin.Guessed:
		return "name"
	case f.Tail != "":
		return "sampled content"
	}
	return "content"
}

func (c *chooser) isListed(name string) bool {
	return slices.ContainsFunc(c.Roots, func(root string) bool { return strings.HasPrefix(name, root) })
}

// isInDone reports whether an output that the job does not write has the rows of a file.
func (c *chooser) isInDone(f *File) bool {
	for k, o := range c.Outputs {
		if o.Done && c.judgeFor(f, k).standing != absent {
			return true
		}
	}
	return false
}
