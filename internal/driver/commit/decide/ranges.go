package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

// Range is what a job reads of a source with one value as its position.
type Range struct {
	From string
	Mark string // of From: see exec.TableListing
	// To is the end that an earlier try has chosen, if Pinned.
	To     string
	Pinned bool
	// Keys has the name under which each output stores the position, by sink.
	Keys map[int]string
	// Stays has the sinks whose position a redo leaves as it is.
	Stays map[int]bool
}

// chooseRanges finds the position of each source that the outputs agree on.
func (d *decider) chooseRanges() error {
	d.AdoptsLostRows = d.graph.Adopt
	for i, s := range d.facts.Sources {
		if k := slices.IndexFunc(d.facts.Sources, func(o Source) bool { return o.Name == s.Name }); k < i {
			return fault.Stopf("%v and %v both read what is new in %s, and would share a position: read it once, and use the "+
				"dataset twice", d.facts.Sources[k].Node, s.Node, s.Name)
		}
		r, err := d.agree(s)
		if err != nil {
			return err
		}
		from, to, known := d.Pinned.Range(s.Node)
		switch {
		case from == r.From, d.Partial && (r.From == "" || d.isRestored()):
			r.To, r.Pinned = to, known
		case r.From != "" && !d.isRestored(): // another run has moved the outputs, so nothing is left for this one
			r.To, r.Pinned = r.From, known
		}
		d.Ranges[s.ID] = r
	}
	return nil
}

func (d *decider) isRestored() bool {
	return slices.ContainsFunc(d.having(Compute), func(n *plan.Node) bool { return len(d.ledgerOf(n).Restored) > 0 })
}

// agree returns the beginning of a range. With --adopt, that is the position of the first output which has any.
func (d *decider) agree(s Source) (Range, error) {
	r, adopt := Range{Keys: map[int]string{}}, d.graph.Adopt
	var first *plan.Node
	adoptsLoad := false // the flag then says nothing about the other outputs
	for _, n := range d.having(Compute) {
		key, at, err := d.positionIn(n, s)
		if r.Keys[n.ID] = key; err != nil {
			return r, err
		}
		stored := d.ledgerOf(n).Positions[key]
		adoptsLoad = adoptsLoad || stored != "" && stored != at
		d.checkArguments(n, s, at)
		disagrees := first != nil && at != r.From
		if disagrees && (!adopt || adoptsLoad) {
			advice := "redo the runs that an output lacks, as fletch runs list shows them; or " + newfiles.RebuildAdvice
			if !adopt {
				advice += "; or run it once with --adopt, which continues at the position of the first output that " +
					"has one, so that the others lose or repeat the rows in between"
			}
			return r, fault.Stopf("%v: %s has read %s up to %.100q, but %s up to %.100q: %s",
				s.Node, first.Sink.Path, s.Name, r.From, n.Sink.Path, at, advice)
		}
		if first == nil || r.From == "" {
			first = n
			r.From, r.Mark = at, d.ledgerOf(n).Positions[manifest.MarkPrefix+key]
		}
	}
	for _, n := range d.having(Compute) {
		v, key := d.ledgerOf(n), r.Keys[n.ID]
		continues := v.Positions[key] == r.From && ownerOf(v, key) == d.graph.Job
		if adopt && r.From != "" && !continues {
			d.AdoptsLostRows = false
			d.warn("--adopt skips the rows of %s up to %.100q for %s, and repeats any later ones that it has",
				s.Name, r.From, n.Sink.Path)
		}
	}
	return r, nil
}

// checkArguments stops the job before it skips rows that a run with other arguments has read.
func (d *decider) checkArguments(n *plan.Node, s Source, at string) {
	v := d.ledgerOf(n)
	switch {
	case at == "" || d.Partial || v.Since == 0 || v.Equivalence.Includes(v.Arguments):
	case d.graph.Adopt:
		d.warn("--adopt skips the rows of %s that runs with other arguments have read for %s", s.Name, n.Sink.Path)
		d.Accepted = append(d.Accepted, v.Arguments)
	default:
		why, advice := newfiles.OtherArguments(v.Arguments, d.facts.Command)
		d.Stops = append(d.Stops, fmt.Errorf("%v: %s was read %s: %s", s.Node, s.Name, why, advice))
	}
}

// positionIn returns the name and the value of a source's position in an output.
func (d *decider) positionIn(n *plan.Node, s Source) (key, at string, err error) {
	v := d.ledgerOf(n)
	if key, err = d.keyIn(v, s); err != nil {
		return "", "", err
	}
	at, known := v.Positions[key]
	if former := d.formerNames(n); !known && len(former) > 0 && !d.spec.Reread {
		at, err = d.rename(n, s, former)
		return key, at, err
	}
	why, upTo := d.whyLoaded(n, s, known)
	switch {
	case why == "", d.spec.Reread, known && upTo == at:
		return key, at, nil
	case d.graph.Adopt:
		return key, upTo, nil
	}
	return "", "", fault.Stopf("%v: %s has %s, run the job once with --adopt, after which they are never read; if it has "+
		"none of them, run it once with --reread; otherwise %s", s.Node, n.Sink.Path, why, newfiles.RebuildAdvice)
}

// jobKey returns the name of a position that a job keeps beside that of another job.
func jobKey(source, job string) string { return source + " for job " + job }

func (d *decider) ownKey(source string) string { return jobKey(source, d.graph.Job) }

// keyIn refuses the position of another job. With other conditions, that job has skipped the rows that this one wants.
func (d *decider) keyIn(v *ledger.View, s Source) (string, error) {
	_, separate := v.Positions[d.ownKey(s.Name)]
	owner := ownerOf(v, s.Name)
	several := slices.ContainsFunc(v.Roots, func(r plan.Root) bool {
		return r.Path == plan.ConnectorRoot+jobKey(s.Name, r.Job)
	})
	owns := owner == "" || owner == d.graph.Job || d.sharesPosition(v, s)
	switch {
	case !separate && (owns || d.graph.Adopt && !several):
		return s.Name, nil
	case separate || d.spec.Reread:
		return d.ownKey(s.Name), nil
	case several:
		return "", fault.Stopf("%v: %s has the positions of several other jobs for %s: if this is one of them, give it its "+
			"former name; if it makes other rows, run it once with --reread", s.Node, v.Name, s.Name)
	}
	return "", fault.Stopf("%v: %s has the position of job %s for %s: if this is that job under another name, run it once "+
		"with --adopt, after which the rows up to there are never read; if it makes other rows, run it once with "+
		"--reread, and both keep their own positions", s.Node, v.Name, owner, s.Name)
}

// ownerOf returns the job that has last moved a position, if that is known.
func ownerOf(v *ledger.View, key string) string {
	for _, root := range slices.Backward(v.Roots) {
		if root.Path == plan.ConnectorRoot+key {
			return root.Job
		}
	}
	return ""
}

// formerNames returns the positions that the job has in an output for sources that it no longer has, the latest first.
func (d *decider) formerNames(n *plan.Node) (keys []string) {
	for _, root := range slices.Backward(d.ledgerOf(n).Roots) {
		key, ok := strings.CutPrefix(root.Path, plan.ConnectorRoot)
		current := slices.ContainsFunc(d.facts.Declared, func(name string) bool {
			return key == name || key == d.ownKey(name)
		})
		renamed := slices.ContainsFunc(d.Updates[n.ID].Positions, func(a plan.Advance) bool { return a.Source == key })
		isOwn := ok && root.Job == d.graph.Job
		if isOwn && !current && !renamed {
			keys = append(keys, key)
		}
	}
	return keys
}

// rename returns the position that a source had under a former name. The commit removes that name, whose outdated
// position would double records if the job went back to it.
func (d *decider) rename(n *plan.Node, s Source, former []string) (string, error) {
	v, job := d.ledgerOf(n), d.graph.Job
	if !d.graph.Adopt {
		return "", fault.Stopf("%v: %s has a position for %s, which the job no longer reads, and none for %s: if the source "+
			"was renamed or has moved, run the job once with --adopt, after which its rows up to that position are "+
			"never read; if it is another source, run it once with --reread", s.Node, n.Sink.Path, former[0], s.Name)
	}
	table := " " + s.Latest[strings.LastIndexByte(s.Latest, ' ')+1:]
	same := slices.DeleteFunc(slices.Clone(former), func(key string) bool {
		return !s.ReadsTable() || !strings.HasSuffix(v.Positions[key], table)
	})
	was := append(same, former...)[0]
	isAlsoNew := func(name string) bool { return name != s.Name && v.Positions[name]+v.Positions[d.ownKey(name)] == "" }
	if len(same) != 1 && slices.ContainsFunc(d.facts.Declared, isAlsoNew) {
		return "", fault.Stopf("%v: it is unclear which source has been %s: rename or add one source at a time", s.Node, was)
	}
	shared := slices.ContainsFunc(v.Roots, func(r plan.Root) bool {
		return r.Path == plan.ConnectorRoot+was && r.Job != job
	})
	if u := d.Updates[n.ID]; !shared || s.ReadsTable() && ownerOf(v, was) == job {
		u.Positions = append(u.Positions, plan.Advance{Source: was, From: v.Positions[was]})
	}
	return v.Positions[was], nil
}

// whyLoaded says why an output may have rows of a source beyond its position, and up to where. known says that it has
// one.
func (d *decider) whyLoaded(n *plan.Node, s Source, known bool) (why, upTo string) {
	v := d.ledgerOf(n)
	for _, e := range v.Loads {
		i := slices.IndexFunc(e.Inputs, func(in ledger.Input) bool { return in.Name == s.Name })
		// A backfill of old partitions reads the latest snapshot too.
		mayBeAhead := !known || e.Number > v.Since && !e.ReplacesPartitions()
		if i >= 0 && n.Appends() && mayBeAhead {
			version := e.Inputs[i].Version // a connector has none
			why = fmt.Sprintf("a full load of %s by %v: if it has the rows up to %s", s.Name, e.Run, cmp.Or(version, "now"))
			return why, cmp.Or(version, s.Latest)
		}
	}
	hasPosition := func(o *plan.Node) bool { // perhaps under a former name
		return d.ledgerOf(o).Positions[s.Name] != "" || len(d.formerNames(o))+len(d.Updates[o.ID].Positions) > 0
	}
	if known || slices.ContainsFunc(d.having(Compute), hasPosition) {
		return "", ""
	}
	isOwnLoad := func(e *ledger.Entry) bool { return e.Job == d.graph.Job && e.Rows > 0 && len(e.Inputs) > 0 }
	switch dir := d.formerFiles(v, s); {
	case v.Lost:
		why = "lost its state"
	case v.Unrecorded && n.Appends():
		why = "records"
	case !s.ReadsTable():
		return "", ""
	case dir != "":
		why = "consumed the files in " + dir
	case n.Appends() && slices.ContainsFunc(v.Loads, isOwnLoad): // its input may have become the table
		why = "records of a full load"
	default:
		return "", ""
	}
	return why + ", but no position for " + s.Name + ": if it has all present rows of that source", s.Latest
}

// formerFiles returns a directory whose consumed files may have become the rows of a table, if any.
func (d *decider) formerFiles(v *ledger.View, s Source) string {
	for _, in := range v.LoadedFiles() {
		if strings.HasPrefix(in.Name, s.Name+"/") {
			return s.Name
		}
	}
	for _, root := range slices.Backward(v.Roots) {
		ofFiles := !strings.HasPrefix(root.Path, plan.ConnectorRoot)
		dropped := root.Job == d.graph.Job && ofFiles && !slices.Contains(d.facts.Roots, root)
		if dropped || strings.HasPrefix(root.Path, s.Name+"/") {
			return root.Path
		}
	}
	return ""
}
