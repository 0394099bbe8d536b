package join

import (
	"errors"

	"fletch/engine/exec"
)

// sideBuilder makes a lookup's table or a key filter from a side input, which is divided into ranges of partitions. The result does not
// depend on the ranges, or on the order in which they are read.
type sideBuilder interface {
	// read reads range i. Several attempts may call it at a time, for different ranges.
	read(t *exec.Task, i int, src exec.Source) (granted bool, err error)
	// finish returns the table after all ranges are read, or nil if the memory is refused.
	finish(t *exec.Task) (any, error)
	// release frees what no table keeps. It is the last call, also after a failure.
	release()
}

// readRange lets b read the ith of n ranges of a side input.
func readRange(t *exec.Task, exchange, i, n int, b sideBuilder) (granted bool, err error) {
	partitions := t.Partitions(exchange)
	src, err := t.SideInput(exchange, i*partitions/n, (i+1)*partitions/n)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	return b.read(t, i, src)
}

// buildAlone makes a table that the attempt does not share, from one range. It returns nil if the memory is refused.
func buildAlone(t *exec.Task, exchange int, b sideBuilder) (any, error) {
	defer b.release()
	if granted, err := readRange(t, exchange, 0, 1, b); err != nil || !granted {
		return nil, err
	}
	return b.finish(t)
}
