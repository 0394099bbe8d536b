package memfs

import (
	"path"
	"strconv"
	"strings"
	"syscall"
)

// byInode begins the paths that name an open directory by its number: see vfs.File.StablePath.
const byInode = "/.inode/"

// find returns the node at a path.
func (d *Disk) find(name string) (*node, error) {
	if !path.IsAbs(name) {
		return nil, syscall.ENOENT
	}
	n, rest := d.nodes[0], path.Clean(name)
	if after, ok := strings.CutPrefix(rest, byInode); ok {
		var number string
		number, rest, _ = strings.Cut(after, "/")
		inode, err := strconv.ParseUint(number, 10, 31)
		if err != nil || int(inode) >= len(d.nodes) || !d.isOpen(d.nodes[inode]) {
			return nil, syscall.ENOENT
		}
		n = d.nodes[inode]
	}
	for element := range strings.SplitSeq(rest, "/") {
		if element == "" {
			continue
		}
		if !n.isDir() {
			return nil, syscall.ENOTDIR
		}
		if n = n.entries[d.stored(n, element)]; n == nil {
			return nil, syscall.ENOENT
		}
	}
	if strings.HasSuffix(name, "/") && !n.isDir() {
		return nil, syscall.ENOTDIR
	}
	return n, nil
}

// stored returns the spelling in which a directory has a name, or else the name itself.
func (d *Disk) stored(dir *node, name string) string {
	if d.Fold != nil {
		for other := range dir.entries {
			if d.Fold(other) == d.Fold(name) {
				return other
			}
		}
	}
	return name
}

func (d *Disk) isOpen(n *node) bool {
	for f := range d.open {
		if f.node == n {
			return true
		}
	}
	return false
}

// locate returns the entry for a path, and its node, which is nil if the name is free.
func (d *Disk) locate(name string) (entry, *node, error) {
	parent, base := path.Split(path.Clean(name))
	dir, err := d.find(parent) // it ends in a slash, so it is a directory
	switch {
	case err != nil:
		return entry{}, nil, err
	case base == "":
		return entry{}, nil, syscall.EBUSY
	}
	base = d.stored(dir, base)
	return entry{dir, base}, dir.entries[base], nil
}

// contains reports whether a directory is n or below it.
func (n *node) contains(dir *node) bool {
	for _, child := range n.entries {
		if child.contains(dir) {
			return true
		}
	}
	return n == dir
}
