package object

import (
	"bytes"
	"context"
	"errors"
	"io"
	"iter"
	"strings"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// folder is a provider.Folder. The key of its name ends in a slash.
type folder struct {
	name
	client Client
	small  *output // reads files, and remembers those of Load and Swap
}

// Folder implements provider.FolderProvider.
func (s *store) Folder(ctx context.Context, root, below string) (provider.Folder, error) {
	n, client, err := s.locate(ctx, root)
	if err != nil {
		return nil, err
	}
	return folder{n.with(strings.TrimPrefix(strings.TrimRight(n.key, "/")+"/", "/") + strings.TrimPrefix(below+"/", "/")), client, &output{client: client, name: n}}, nil
}

func (f folder) String() string { return strings.TrimSuffix(f.name.String(), "/") }

func (folder) Make() error { return nil }

func (folder) Sync() error { return nil }

func (f folder) List(ctx context.Context, prefix string, wanted func(string) bool) iter.Seq2[provider.Info, error] {
	return func(yield func(provider.Info, error) bool) {
		for from := (Cursor{}); ; {
			page, err := f.client.List(ctx, f.key+prefix, from)
			if err != nil {
				yield(provider.Info{}, err)
				return
			}
			for _, o := range page.Objects {
				name := strings.TrimPrefix(o.Key, f.key)
				if !strings.Contains(name, "/") && wanted(name) && !yield(provider.Info{Name: name, Size: o.Size}, nil) {
					return
				}
			}
			if from.Token = page.Next; page.Next == "" {
				return
			}
		}
	}
}

// Some returns the first names in the folder and below it.
func (f folder) Some(ctx context.Context) (names []string, _ error) {
	page, err := f.client.List(ctx, f.key, Cursor{Enough: 100})
	for _, o := range page.Objects {
		names = append(names, strings.TrimPrefix(o.Key, f.key))
	}
	return names, err
}

func (f folder) Get(ctx context.Context, file provider.Info) ([]byte, error) {
	content, err := f.small.bytes(ctx, Object{Key: f.key + file.Name}, 0, file.Size)
	if errors.Is(err, ErrNotFound) {
		return nil, provider.ErrGone
	}
	return content, Failed(err)
}

func (f folder) Put(ctx context.Context, name string, content []byte) error {
	_, err := f.client.Put(ctx, f.key+name, content, Condition{})
	return err
}

// Load returns the content of a small file, or nil. It takes one request if this value has loaded or swapped that content before.
func (f folder) Load(ctx context.Context, name string) ([]byte, error) {
	text, _, err := f.small.read(ctx, f.key+name)
	if errors.Is(err, ErrNotFound) {
		f.small.seen.Delete(f.key + name)
		return nil, nil
	}
	return text, Failed(err)
}

func (f folder) Swap(ctx context.Context, name string, old, next []byte) error {
	if swapped, err := f.swap(ctx, name, old, next); swapped || err != nil {
		return err
	}
	return plan.ErrConflict
}

func (f folder) PutNew(ctx context.Context, name string, content []byte) (made bool, err error) {
	return f.swap(ctx, name, nil, content)
}

// swap compares the version with that of the content which this value has loaded last. In a store that deletes nothing,
// an empty file stands for a missing one.
func (f folder) swap(ctx context.Context, name string, old, next []byte) (swapped bool, err error) {
	key, when := f.key+name, Condition{Absent: true}
	if last, ok := f.small.seen.Load(key); ok && bytes.Equal(last.(content).text, old) {
		when = Condition{Version: last.(content).version}
	} else if len(old) > 0 {
		return false, nil
	}
	if len(next) == 0 {
		if err = f.client.DeleteVersion(ctx, key, when.Version); err == nil {
			_, err = f.client.Stat(ctx, key) // the removal does not say whether the version has matched
		}
		if !errors.Is(err, errors.ErrUnsupported) {
			return errors.Is(err, ErrNotFound), Ignore(err, ErrNotFound)
		}
	}
	err = f.small.write(ctx, key, next, when)
	return err == nil, Ignore(Ignore(err, ErrChanged), ErrNotFound)
}

func (f folder) IgnoresConditions(ctx context.Context) (bool, error) {
	return ignoresConditions(ctx, f.client, f.key)
}

func (f folder) Delete(ctx context.Context, names ...string) error {
	keys := make([]string, len(names))
	for i, name := range names {
		keys[i] = f.key + name
	}
	return f.client.Delete(ctx, keys...)
}

func (f folder) Create(name string) (provider.FolderFile, error) {
	return f.CreateDurable(context.Background(), name)
}

func (f folder) CreateDurable(ctx context.Context, name string) (provider.FolderFile, error) {
	file := (&output{client: f.client, name: f.name, inline: MinChunk}).newFile(f.key + name)
	file.listed = true
	file.SetContext(ctx)
	return folderFile{file}, nil
}

// folderFile is a file that becomes an object when it is committed.
type folderFile struct{ *file }

func (f folderFile) Commit() error { return errors.Join(f.Sync(), f.Close()) }

func (f folderFile) Discard() error { return errors.Join(f.Close(), f.abandon()) }

func (f folder) Open(ctx context.Context, name string) (provider.File, error) {
	is, err := f.client.Stat(ctx, f.key+name)
	if errors.Is(err, ErrNotFound) {
		return nil, provider.ErrGone
	} else if err != nil {
		return nil, err
	}
	return &folderObject{ctx, f, is}, nil
}

// folderObject is an open file of a folder. Each read is one request.
type folderObject struct {
	ctx    context.Context //nolint:containedctx // io.ReaderAt has none
	folder folder
	is     Object
}

func (o *folderObject) Size() int64 { return o.is.Size }

func (*folderObject) Close() error { return nil }

func (o *folderObject) ReadAt(p []byte, offset int64) (int, error) {
	text, err := o.folder.small.bytes(o.ctx, o.is, offset, max(min(int64(len(p)), o.is.Size-offset), 0))
	if errors.Is(err, ErrNotFound) || err == nil && len(text) < len(p) {
		return copy(p, text), io.EOF
	}
	return copy(p, text), Failed(err)
}

func (f folder) Remove(ctx context.Context, prefix string) error {
	uploads, err := f.client.Unfinished(ctx, f.key+prefix)
	for _, u := range uploads {
		err = errors.Join(err, f.client.Abandon(ctx, u.Key, u.ID))
	}
	return err
}
