package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

const (
	hintFile     = "version-hint.text"
	maxHintBytes = 1 << 10
	howToName    = "name the table in its catalog, as in iceberg.Read(job, \"sales.orders\", iceberg.Catalog(url)), " +
		"or name its current file metadata/NAME.metadata.json (the newest one may be uncommitted)"
)

func (s selection) openCatalog(ctx context.Context, t *catalog.Table, at string) (*table.Snapshot, error) {
	loaded, err := t.Load(ctx)
	if err != nil {
		return nil, err
	}
	v, err := s.view(loaded.Metadata, at)
	if err != nil {
		return nil, err
	}
	v.store, err = table.StoreAt(cmp.Or(v.Location, loaded.Location), loaded.Options)
	return v.describe(), err
}

// openPath is the table.Format for metadata files and directories.
func (s selection) openPath(ctx context.Context, name, at string) (*table.Snapshot, error) {
	store, err := table.OpenStore(ctx, name)
	if err != nil {
		return nil, err
	}
	file := provider.Info{Name: store.Root}
	if strings.HasSuffix(strings.TrimSuffix(file.Name, ".gz"), ".json") {
		store.Root = rootOf(file.Name)
	} else if file, err = currentFile(ctx, store); err != nil {
		return nil, err
	}
	data, err := store.ReadAll(ctx, file.Name, file.Size, maxMetadataBytes)
	if err != nil {
		return nil, err
	}
	v, err := s.view(data, at)
	if err != nil {
		return nil, err
	}
	v.store = store
	v.store.Moved, err = movedFrom(ctx, store, v.snapshot)
	return v.describe(), err
}

// rootOf returns the directory of the table to which a file of metadata belongs.
func rootOf(file string) string {
	dir := file[:max(strings.LastIndexByte(file, '/'), 0)]
	if strings.HasSuffix(dir, "://metadata") { // a bucket
		return dir
	}
	return strings.TrimSuffix(dir, "/metadata")
}

// movedFrom returns the former location of a copied table, or "". The evidence of a copy is that a snapshot's manifest list, whose name is
// unique, is here although the metadata has it elsewhere. The table's location would prove nothing, because metadata may be kept apart from it.
func movedFrom(ctx context.Context, store table.Store, s *snapshot) (string, error) {
	file := s.List
	if file == "" && len(s.Manifests) > 0 {
		file = s.Manifests[0]
	}
	root := rootOf(file)
	if was, err := table.StoreAt(root, store.Options); root == "" || err == nil && was.Root == store.Root {
		return "", nil
	}
	if root[0] != '/' && !strings.Contains(root, ":") { // a relative location can only be here
		return root, nil
	}
	copies, err := store.List(ctx, store.Root+file[len(root):], "")
	if len(copies) == 0 {
		return "", err
	}
	return root, err
}

// currentFile returns the current metadata file of a table without a catalog.
func currentFile(ctx context.Context, store table.Store) (none provider.Info, _ error) {
	text, err := store.ReadAll(ctx, store.Root+"/metadata/"+hintFile, 0, maxHintBytes)
	if err != nil {
		if found, failed := store.List(ctx, store.Root+"/metadata/"+hintFile, ""); failed == nil && len(found) == 0 {
			err = table.Errorf("there is no metadata/%s that says which version is current: %s", hintFile, howToName)
		}
		return none, err
	}
	hint := strings.TrimSpace(string(text))
	var file provider.Info
	if version, notNumber := strconv.ParseUint(hint, 10, 63); notNumber == nil {
		file, err = lastVersion(ctx, store, version)
	} else if hint != "" && !strings.Contains(hint, "/") {
		var files map[string]provider.Info
		files, err = metadataFiles(ctx, store, hint)
		file = files[stem(hint)]
	}
	if err == nil && file.Name == "" {
		err = table.Errorf("metadata/%s names the version %.100q, which has no metadata file: %s", hintFile, hint, howToName)
	}
	return file, err
}

// lastVersion returns the last of the consecutive versions from a hinted one on. Creating such a file commits it, and the hint may lag.
func lastVersion(ctx context.Context, store table.Store, version uint64) (last provider.Info, err error) {
	var (
		lists       errgroup.Group
		files, next map[string]provider.Info
	)
	lists.Go(func() (err error) {
		next, err = metadataFiles(ctx, store, fmt.Sprintf("v%d.", version+1))
		return err
	})
	files, err = metadataFiles(ctx, store, fmt.Sprintf("v%d.", version))
	if err = cmp.Or(err, lists.Wait()); err == nil && len(next) > 0 {
		files, err = metadataFiles(ctx, store, "v")
		version++
	}
	for ; files[fmt.Sprint("v", version)].Name != ""; version++ {
		last = files[fmt.Sprint("v", version)]
	}
	return last, err
}

// metadataFiles returns the metadata files whose names have a prefix, by their stems.
func metadataFiles(ctx context.Context, store table.Store, prefix string) (map[string]provider.Info, error) {
	found, err := store.List(ctx, store.Root+"/metadata/"+prefix, "")
	files := map[string]provider.Info{}
	for _, f := range found {
		if name := path.Base(f.Name); stem(name) != name {
			files[stem(name)] = f.Info
		}
	}
	return files, err
}

// stem returns a name without the ending of a metadata file.
func stem(name string) string {
	for _, ending := range []string{".gz.metadata.json", ".metadata.json", ".metadata.json.gz"} {
		if rest, ok := strings.CutSuffix(name, ending); ok {
			return rest
		}
	}
	return name
}
