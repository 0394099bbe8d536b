package tablecheck

import (
	"context"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/plan/where"
)

// probe is the question whether a directory is the root of a table.
type probe struct {
	root   string
	format *format
}

// place describes the directories between a possible root and a file.
type place struct {
	partitions bool // all are named like p=1, or there are none
	data       bool // the first one is data/
	random     bool // the first one has two characters, like Delta Lake's random prefixes
	// bucket says that the root would be that of a bucket. Few tables are there, and it is above every input.
	bucket bool
}

// above yields the directories that contain a file or directory, from the innermost one to the root of its file system or its bucket.
func above(name string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for {
			name = name[:strings.LastIndexByte(strings.TrimSuffix(name, "/"), '/')+1]
			if name == "" || strings.HasSuffix(name, "://") || !yield(name) {
				return
			}
		}
	}
}

// find returns the tables that some probes discover, by their roots.
func (c *Checker) find(ctx context.Context, probes map[probe]bool) (map[string]*table, error) {
	open := slices.DeleteFunc(slices.Collect(maps.Keys(probes)), func(p probe) bool {
		_, done := c.probed[p]
		return done
	})
	answers := make([]bool, len(open))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxRequests)
	for i, p := range open {
		g.Go(func() (err error) {
			if answers[i], err = p.ask(ctx, c.Tree); isFinal(err) {
				// Having no right to look is no error. But metadata that exists and can't be read makes a table without a proof.
				answers[i], err = probes[p] && p.format.confirms == nil, nil
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if c.probed == nil {
		c.probed = map[probe]bool{}
	}
	for i, p := range open {
		c.probed[p] = answers[i]
	}
	tables := map[string]*table{}
	for _, f := range formats {
		for p := range probes {
			if p.format != f || !c.probed[p] {
				continue
			}
			if tables[p.root] == nil {
				tables[p.root] = &table{root: p.root}
			}
			tables[p.root].formats = append(tables[p.root].formats, f)
		}
	}
	return tables, nil
}

// PackageAt returns the name of the package that reads the table with this root, or an empty string.
func (c *Checker) PackageAt(ctx context.Context, root string) (string, error) {
	tables, err := c.find(ctx, map[probe]bool{{root, hudi}: false, {root, delta}: false, {root, iceberg}: false})
	if tables[root] == nil {
		return "", err
	}
	return tables[root].formats[0].pkg, nil
}

// probes returns the questions that are worth asking, each with whether the directory of the metadata is known to exist.
func (c *Checker) probes(in *Input) map[probe]bool {
	type visit struct {
		dir string
		kind
		place
	}
	probes, visited := map[probe]bool{}, map[visit]bool{}
	for _, file := range in.Files {
		v := visit{kind: kindOf(in, file.Name), partitions: true}
		for v.dir = range above(file.Name) {
			v.bucket = strings.Count(v.dir, "/") == 3 && strings.Contains(v.dir, "://")
			if visited[v] {
				break
			}
			visited[v] = true
			for _, f := range formats {
				if !f.holds(v.kind) && !in.covers(v.dir) {
					continue
				}
				if exists, known := in.Has(v.dir + f.dir); exists || !known && !c.Trusting && f.likely(v.kind, v.place) {
					probes[probe{v.dir, f}] = exists
				}
			}
			name := path.Base(v.dir)
			_, _, isValue := where.Directory(name)
			v.place = place{partitions: v.partitions && isValue, data: name == "data", random: len(name) == 2}
		}
	}
	return probes
}

// ask looks at the first files in the directory of the metadata.
func (p probe) ask(ctx context.Context, tree Tree) (bool, error) {
	files, _, err := tree.List(ctx, p.root+p.format.dir+p.format.prefix, 1)
	files = slices.DeleteFunc(files, func(f File) bool { return !p.format.isMarked(f.Name) })
	if err != nil || len(files) == 0 {
		return false, err
	}
	if p.format.confirms == nil {
		return true, nil
	}
	return p.format.confirms(ctx, tree, files)
}
