package object

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// contents is what lies below the name of an output.
type contents struct {
	files  map[string]Object // by their names in the output, without what is staged
	staged map[string]Object // what this job has staged, by the names of the parts
	others []string          // keys of what other jobs have staged, and of expired tombstones
	jobs   map[string]bool   // the jobs that have staged something or have an active tombstone, and this one

	tombstones []tombstone
	replacers  []string // the jobs that have staged manifest.ReplacesName
}

// list returns what is below the name of the output. It stops at a page after which enough returns true.
func (o *output) list(ctx context.Context, enough func(contents) bool) (contents, error) {
	c := contents{files: map[string]Object{}, staged: map[string]Object{}, jobs: map[string]bool{o.jobID: true}}
	pages := pager{Client: o.client}
	for from := (Cursor{}); ; {
		page, err := pages.List(ctx, o.key(""), from)
		if err != nil {
			return c, err
		}
		name := ""
		for _, f := range page.Objects {
			name = strings.TrimPrefix(f.Key, o.key(""))
			if o.isForeign(name) {
				c.files[name] = f
			} else {
				c.add(name, f, o)
			}
		}
		if page.Next == "" || enough != nil && name > stagingName+"~" && enough(c) {
			return c, nil
		}
		from = Cursor{Token: page.Next}
	}
}

func (c *contents) add(name string, f Object, o *output) {
	below, isStaged := strings.CutPrefix(name, stagingName)
	job, part, ofJob := strings.Cut(below, "/")
	if isStaged && part == manifest.ReplacesName {
		c.replacers = append(c.replacers, job)
	}
	switch {
	case strings.HasSuffix(name, "/") || name == "": // consoles make such objects to show directories
	case !isStaged:
		c.files[name] = f
	case !ofJob && strings.HasPrefix(below, probePrefix):
		c.others = append(c.others, f.Key)
	case !ofJob && strings.HasPrefix(name, tombstoneName):
		c.addTombstone(f, o.clears)
	case !ofJob: // the reservation
	case job == o.jobID:
		c.staged[part] = f
	default:
		c.jobs[job] = true
		c.others = append(c.others, f.Key)
	}
}

func (c *contents) addTombstone(f Object, expire bool) {
	t, ok := parseTombstone(f)
	if !ok {
		return
	}
	if t.active {
		c.jobs[t.job] = true
	}
	if expire || time.Since(t.created) > tombstoneTime {
		c.others = append(c.others, f.Key)
	} else {
		c.tombstones = append(c.tombstones, t)
	}
}

// isReplacing reports whether the commit of m is a replacement whose clean-up has not ended.
func (c *contents) isReplacing(m manifest.Manifest) bool { return slices.Contains(c.replacers, m.Job) }

// isOrphan reports whether a job has written a file without publishing it. named holds the names in the manifest.
func (c *contents) isOrphan(name string, named map[string]bool) bool {
	if _, complete := c.files[manifestName]; name == manifest.QuarantineName && !complete {
		return true
	}
	for job := range c.jobs {
		if manifest.Wrote(job, name) || name == consumedName(job) {
			return !named[name]
		}
	}
	return false
}

// namesIn returns the names of the parts in a manifest, of its list of consumed files, and of its ledger's pages.
func namesIn(m manifest.Manifest) map[string]bool {
	named := m.PartSet()
	for _, name := range m.LedgerFiles() {
		named[name] = true
	}
	return named
}

// Vacant implements publish.StoreOutput.
func (o *output) Vacant() error {
	_, _, err := o.vacant(context.Background())
	return err
}

// vacant returns the manifest and its version, or an error if the job may not change what is below the output's name.
//
// Its reads have no order. If a job publishes between them, the version is that of the earlier manifest or of the later one. Each is what
// an ordered check would return, had it run just before or just after that commit.
func (o *output) vacant(ctx context.Context) (m manifest.Manifest, version string, err error) {
	var isObject bool
	var c contents
	err = o.together(
		func() error {
			_, err := o.client.Stat(ctx, o.name.key)
			isObject = err == nil
			return Ignore(err, ErrNotFound)
		},
		func() (err error) {
			c, err = o.list(ctx, func(c contents) bool { return o.loc.Mode == plan.Create && o.check(c, nil) != nil })
			return err
		},
		func() (err error) { m, version, err = o.readManifest(ctx); return err })
	if isObject {
		return m, "", fault.Permanentf("output %s is an object, not a directory: remove it or choose another output",
			o.name)
	}
	if err != nil {
		return m, "", o.wrap(err)
	}
	return m, version, o.check(c, namesIn(m))
}

// check returns an error if the job may not change what is there: see publish/previous.go.
func (o *output) check(c contents, named map[string]bool) error {
	there := false
	_, complete := c.files[manifestName]
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if manifest.IsPage(name) || c.isOrphan(name, named) {
			continue
		}
		there = true
		switch {
		case o.loc.Mode == plan.Create:
			return manifest.Exists(o.name.String(), o.loc.By)
		case !inColumns(path.Dir(name)), o.loc.Mode == plan.Replace && !manifest.IsReplaceable(path.Base(name)):
			reason := manifest.Foreign(o.name.with(o.key(name)).String())
			return manifest.MayNotChange(o.name.String(), o.loc.Mode, reason)
		case o.name.isPath() && !complete && !named[name] && manifest.IsAttemptPart(path.Base(name)):
			return manifest.MayNotChange(o.name.String(), o.loc.Mode, manifest.Lost(name))
		}
	}
	if there && !complete && o.loc.Mode == plan.Replace {
		return manifest.MayNotChange(o.name.String(), o.loc.Mode, manifest.NotAnOutput)
	}
	return nil
}

// inColumns reports whether a directory in an output is the output itself, or one such as country=DE.
func inColumns(dir string) bool {
	for column := range strings.SplitSeq(dir, "/") {
		if dir != "." && !strings.Contains(column, "=") {
			return false
		}
	}
	return true
}
