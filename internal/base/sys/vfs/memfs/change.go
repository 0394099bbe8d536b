package memfs

import (
	"maps"
	"slices"
)

// entry is a name in a directory, which may be free.
type entry struct {
	dir  *node
	name string
}

// change sets some entries atomically. A nil node frees the name.
type change map[entry]*node

// movesDirAbove reports whether the change gives another parent to dir or to a directory above it.
func (c change) movesDirAbove(dir *node) bool {
	for e, n := range c {
		if c.movesDirTo(e) && n.contains(dir) {
			return true
		}
	}
	return false
}

// movesDirTo reports whether one of the change's entries gets a directory that had another parent.
func (c change) movesDirTo(e entry) bool {
	for other := range c {
		if other.dir != e.dir {
			return c[e] != nil && c[e].isDir()
		}
	}
	return false
}

// pending is a change that is not durable yet.
type pending struct {
	change change
	sets   []entry // the keys of change, which are faster to search here
	needs  []entry // other names whose earlier changes it relies on
}

// apply makes a change visible, but not durable.
func (d *Disk) apply(c change) {
	d.unsynced = append(d.unsynced, pending{c, slices.Collect(maps.Keys(c)), d.needs(c)})
	now := d.now()
	for e, n := range c {
		e.dir.modified = now
		for _, touched := range []*node{e.dir, e.dir.entries[e.name], n} {
			if touched != nil {
				touched.changed = now
			}
		}
		set(e.dir.entries, e.name, n)
	}
}

// needs returns pending.needs for a change that is about to be applied. Without them, a crash could lose a file that
// was moved out of a removed directory, or leave a directory inside itself.
func (d *Disk) needs(c change) (needs []entry) {
	for e := range c {
		old := e.dir.entries[e.name]
		removes, moves := old != nil && old.removed, c.movesDirTo(e)
		if !removes && !moves {
			continue
		}
		for _, earlier := range d.unsynced {
			for _, name := range earlier.sets {
				if removes && name.dir == old || moves && earlier.change.movesDirAbove(e.dir) {
					needs = append(needs, name)
				}
			}
		}
	}
	return needs
}

func set(entries map[string]*node, name string, n *node) {
	if n == nil {
		delete(entries, name)
	} else {
		entries[name] = n
	}
}

// syncDir makes the changes to a directory durable, and the earlier ones that they rely on.
func (d *Disk) syncDir(dir *node) {
	var due []pending
	needed := map[entry]bool{}
	for i, c := range slices.Backward(d.unsynced) {
		if slices.ContainsFunc(c.sets, func(e entry) bool { return e.dir == dir || needed[e] }) {
			due, d.unsynced = append(due, c), slices.Delete(d.unsynced, i, i+1)
			for _, e := range slices.Concat(c.sets, c.needs) {
				needed[e] = true
			}
		}
	}
	slices.Reverse(due)
	persist(due)
}

func persist(changes []pending) {
	for _, c := range changes {
		for e, n := range c.change {
			set(e.dir.durable, e.name, n)
		}
	}
}
