// Package memfs is a file system in memory that loses unsynced writes when its machine crashes. It is for tests.
//
// A Disk has the files, and each Process is a vfs.FS with its own open files and locks. All paths are absolute. There
// are no symbolic links, mount points or permissions.
//
// Durability follows POSIX, which promises less than most real file systems give:
//
//  1. Syncing a file makes its content durable, but not its name.
//  2. Syncing a directory makes the changes to its names durable, but not its own name.
//  3. A crash keeps or loses a rename as a whole, and never keeps a change without the earlier ones that it relies on.
package memfs

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Disk is a file system. It is safe for concurrent use.
type Disk struct {
	now func() time.Time

	mu       sync.Mutex
	nodes    []*node  // by inode number; the root is the first
	unsynced []change // in the order in which they were made
	open     map[*file]bool
}

// node is a file or a directory. Its contents are never modified in place.
type node struct {
	inode             int
	modified, changed time.Time
	content, synced   []byte
	entries, durable  map[string]*node // nil for a file
	removed           bool             // it was a directory, and takes no new entries
}

func (n *node) isDir() bool { return n.entries != nil }

// entry is a name in a directory, which may be free.
type entry struct {
	dir  *node
	name string
}

// change sets some entries atomically. A nil node frees the name.
type change map[entry]*node

// New returns an empty disk whose files get their times from now.
func New(now func() time.Time) *Disk {
	d := &Disk{now: now, open: map[*file]bool{}}
	d.newDir()
	return d
}

func (d *Disk) newFile() *node {
	n := &node{inode: len(d.nodes), modified: d.now(), changed: d.now()}
	d.nodes = append(d.nodes, n)
	return n
}

func (d *Disk) newDir() *node {
	n := d.newFile()
	n.entries, n.durable = map[string]*node{}, map[string]*node{}
	return n
}

// apply makes a change visible, but not durable.
func (d *Disk) apply(c change) {
	for e, n := range c {
		set(e.dir.entries, e.name, n)
		if n != nil {
			n.changed = d.now()
		}
	}
	d.unsynced = append(d.unsynced, c)
}

func set(entries map[string]*node, name string, n *node) {
	if n == nil {
		delete(entries, name)
	} else {
		entries[name] = n
	}
}

// syncDir makes the changes to a directory durable. If one is a rename from or to another directory, that includes
// the earlier changes to the other name.
func (d *Disk) syncDir(dir *node) {
	var due, rest []change
	needed := map[entry]bool{}
	for _, c := range slices.Backward(d.unsynced) {
		entries := slices.Collect(maps.Keys(c))
		if !slices.ContainsFunc(entries, func(e entry) bool { return e.dir == dir || needed[e] }) {
			rest = append(rest, c)
			continue
		}
		due = append(due, c)
		for _, e := range entries {
			needed[e] = true
		}
	}
	slices.Reverse(due)
	slices.Reverse(rest)
	persist(due)
	d.unsynced = rest
}

func persist(changes []change) {
	for _, c := range changes {
		for e, n := range c {
			set(e.dir.durable, e.name, n)
		}
	}
}

// Flush makes everything durable, as the kernel does after some seconds.
func (d *Disk) Flush() {
	d.mu.Lock()
	defer d.mu.Unlock()
	persist(d.unsynced)
	d.unsynced = nil
	for _, n := range d.nodes {
		n.synced = n.content
	}
}

// Crash closes all files, and drops their unsynced content. Of the unsynced changes to directories, the oldest survive:
// kept is their share, from 0 to 1.
func (d *Disk) Crash(kept float64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	persist(d.unsynced[:int(kept*float64(len(d.unsynced)))])
	d.unsynced = nil
	clear(d.open)
	for _, n := range d.nodes {
		n.content, n.entries, n.removed = n.synced, maps.Clone(n.durable), false
	}
}
