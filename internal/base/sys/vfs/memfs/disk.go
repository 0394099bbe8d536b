// Package memfs is a file system in memory that loses unsynced writes when its machine crashes. It is for tests.
//
// A Disk has the files, and each Process is a vfs.FS with its own open files and locks. All paths are absolute. There
// are no symbolic links, mount points or permissions, and "." and ".." are resolved lexically.
//
// Durability follows POSIX, which promises less than most real file systems give:
//
//  1. Syncing a file makes its content durable, but not its name.
//  2. Syncing a directory makes the changes to its names durable, but not its own name.
//  3. A crash keeps or loses a rename as a whole, and never keeps a change without the earlier ones that it relies on.
//     These are the changes to the same names, those that emptied a directory that it removes, and, if it moves a
//     directory, the moves of the directories above the new name.
package memfs

import (
	"maps"
	"path"
	"sync"
	"time"
)

// Disk is a file system. It is safe for concurrent use.
type Disk struct {
	// Fold, if it is set before the first use, makes names equal if its results are. The first spelling is stored.
	Fold func(name string) string

	now func() time.Time

	mu       sync.Mutex
	nodes    []*node   // by inode number; the root is the first
	unsynced []pending // in the order in which they were made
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

// Walk visits the files at and below a path, if any, in no particular order. visit must neither use the disk nor
// modify the content.
func (d *Disk) Walk(name string, visit func(name string, content []byte, modified time.Time)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if n, err := d.find(name); err == nil {
		n.walk(path.Clean(name), visit)
	}
}

func (n *node) walk(name string, visit func(string, []byte, time.Time)) {
	if !n.isDir() {
		visit(name, n.content, n.modified)
	}
	for base, child := range n.entries {
		child.walk(path.Join(name, base), visit)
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
