package dirclient

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// A link or a rename has no condition, but it fails if the directory of its source or its target is gone. A turn is
// such a directory, which one call uses:
//
//  1. The call makes its turn.
//  2. It lists the turns. If there are others, it removes its own, outlasts them, and starts again.
//  3. It checks its condition.
//  4. It links or renames the new file out of its turn, or renames the old one into it.
//
// Of two calls, the later one finds the turn of the earlier one, unless that has ended. Any process may end a turn that
// lasts too long. So step 4 has happened before the next call's check, or fails, however long its process stalls.
//
// If a process has a file open, NFS and FUSE replace it in two steps: they first rename it to a hidden name. The second
// step fails if the turn has ended, or the machine has crashed. So a turn also has a link to the old file, and whoever
// ends it gives that its name back. If both steps begin only after the turn has ended, the file stays hidden and has no
// backup: see publish.CheckNothingLost.
const (
	nextName    = "next"    // the new file
	stoppedName = "stopped" // the same, once it can't be installed any more
	backupName  = "backup"  // the file that it replaces
	keyName     = "key"     // has the key of both
	deletedName = "deleted" // the file that DeleteVersion has taken away
)

// turnPatience is how long a turn may last. It bounds the delay that a dead or stalled process causes. No write
// succeeds wrongly if a turn is ended early, but on NFS and FUSE its rename may still hide the old file.
const turnPatience = time.Second

// maxKeyBytes limits how much of keyName is read.
const maxKeyBytes = 4 << 10

// inTurn takes the first two steps, and lets act take the others.
func (c *Client) inTurn(ctx context.Context, act func(turn string) error) error {
	if err := c.checkMount(); err != nil {
		return err
	}
	id := newID()
	turn := filepath.Join(c.turns, id)
	var turns []string
	err := c.make(turn)
	if err == nil {
		turns, err = c.listTurns()
	}
	alone := slices.Equal(turns, []string{id}) // without its own, the listing would be out of date
	if alone {
		err = act(turn)
	}
	c.endTurn(turn) //nolint:errcheck // the next call outlasts it
	if err != nil || alone {
		return err
	}
	if err := c.outlastTurns(ctx); err != nil {
		return err
	}
	return errDisturbed
}

// listTurns returns the IDs of all turns, and removes the files that endTurn has left beside them.
func (c *Client) listTurns() (ids []string, _ error) {
	entries, err := vfs.ReadDir(c.turns)
	if err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() {
			ids = append(ids, e.Name())
		} else {
			vfs.Remove(filepath.Join(c.turns, e.Name())) //nolint:errcheck // it is in no turn any more
		}
	}
	return ids, nil
}

// outlastTurns returns when all present turns have ended. It ends those that take too long.
func (c *Client) outlastTurns(ctx context.Context) error {
	waiting, err := c.listTurns()
	pauses, began := backoff.Backoff{First: time.Millisecond, Max: turnPatience / 4}, time.Now()
	for err == nil && len(waiting) > 0 && time.Since(began) < turnPatience {
		var present []string
		if err = pauses.Wait(ctx); err == nil {
			present, err = c.listTurns()
		}
		waiting = slices.DeleteFunc(waiting, func(id string) bool { return !slices.Contains(present, id) })
	}
	for i := 0; err == nil && i < len(waiting); i++ {
		err = c.endTurn(filepath.Join(c.turns, waiting[i]))
	}
	return err
}

// backUp gives a turn a link to the file that it is about to replace.
func (c *Client) backUp(turn, key string) error {
	if err := vfs.WriteFile(filepath.Join(turn, keyName), []byte(key), 0o666); err != nil {
		return err
	}
	err := vfs.Link(c.path(key), filepath.Join(turn, backupName))
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrPermission) { // Linux protects other users' files
		return nil
	}
	return err
}

// endTurn removes a turn.
func (c *Client) endTurn(turn string) error {
	err := vfs.Rename(filepath.Join(turn, nextName), filepath.Join(turn, stoppedName), vfs.Replace)
	if ignoreGone(err) != nil {
		return err
	}
	entries, err := vfs.ReadDir(turn)
	if err != nil {
		return ignoreGone(err)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == name })
	}
	if has(nextName) { // its call has just put it there
		return errDisturbed
	}
	if has(stoppedName) && has(backupName) {
		if err := c.restore(turn); ignoreGone(err) != nil {
			return err
		}
	}
	for _, e := range entries { // moved out first, because an open file would stay under a hidden name
		out := filepath.Join(c.turns, newID())
		if err := vfs.Rename(filepath.Join(turn, e.Name()), out, vfs.Replace); ignoreGone(err) != nil {
			return err
		}
		vfs.Remove(out) //nolint:errcheck // listTurns tries again
	}
	if err = vfs.Rmdir(turn); errors.Is(err, fs.ErrExist) {
		return errDisturbed
	}
	return ignoreGone(err)
}

// restore links a turn's backup to its key, unless that has a file.
func (c *Client) restore(turn string) error {
	key, err := vfs.ReadRegular(filepath.Join(turn, keyName), maxKeyBytes)
	if err != nil || !filepath.IsLocal(string(key)) { // it is empty after a loss of power, which undoes both steps
		return err
	}
	path := c.path(string(key))
	if err := vfs.Link(filepath.Join(turn, backupName), path); !errors.Is(err, fs.ErrExist) && err != nil {
		return err
	}
	return c.sync(filepath.Dir(path))
}
