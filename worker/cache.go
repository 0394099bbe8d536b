package worker

import (
	"time"

	"fletch/internal/cluster/plugins"
)

// pluginsFor is how long a plugin or an archive of files is kept after its last use, if the disk has room.
const pluginsFor = time.Hour

// cacheRoom is room for the largest archive and its unpacked files.
const cacheRoom = 2 * plugins.MaxStoredBytes

// collect removes from a store what no job needed at a time. It keeps a cache only if the disk has as much free space as the store takes, plus cacheRoom.
func collect(store *plugins.Store, space func() (size, free int64), needed map[string][]string, at time.Time) error {
	stored, err := store.List()
	if err != nil {
		return err
	}
	wanted := int64(cacheRoom)
	for _, s := range stored {
		wanted += s.Size
	}
	if size, free := space(); size == 0 || free >= wanted {
		at = at.Add(-pluginsFor)
	}
	return store.Collect(func(sha256 string) bool { return needed[sha256] != nil }, at)
}

// neededFiles returns, by SHA-256, the jobs that need a file.
func (a *agent) neededFiles() map[string][]string {
	needed := map[string][]string{a.program: {}} // the next spare executor runs that program
	for id, j := range a.jobs {
		for _, f := range j.files() {
			needed[f.sha256] = append(needed[f.sha256], id)
		}
	}
	return needed
}

// collectFiles removes, in the background, the plugins and archives that the jobs no longer need.
func (a *agent) collectFiles() {
	needed, at := a.neededFiles(), time.Now()
	a.group.Go(func() error {
		for _, store := range []*plugins.Store{a.plugins, a.archives} {
			a.warn("remove unneeded plugins and files", collect(store, a.diskSpace, needed, at))
		}
		return nil
	})
}
