package object

import (
	"context"
	"errors"
	"iter"
	"strings"

	"fletch/storage"
)

// folder is a storage.Folder. The key of its name ends in a slash.
type folder struct {
	name
	client Client
}

// Folder implements storage.FolderProvider.
func (s *store) Folder(ctx context.Context, root, below string) (storage.Folder, error) {
	n, err := parse(root, s.options)
	if err != nil {
		return nil, err
	}
	client, err := s.client(ctx, n)
	return folder{n.with(strings.TrimPrefix(strings.TrimRight(n.key, "/")+"/", "/") + below + "/"), client}, err
}

func (f folder) String() string { return strings.TrimSuffix(f.name.String(), "/") }

func (f folder) List(ctx context.Context, prefix string, wanted func(string) bool) iter.Seq2[storage.Info, error] {
	return func(yield func(storage.Info, error) bool) {
		for from := (Cursor{}); ; {
			page, err := f.client.List(ctx, f.key+prefix, from)
			if err != nil {
				yield(storage.Info{}, err)
				return
			}
			for _, o := range page.Objects {
				name := strings.TrimPrefix(o.Key, f.key)
				if !strings.Contains(name, "/") && wanted(name) && !yield(storage.Info{Name: name, Size: o.Size}, nil) {
					return
				}
			}
			if from.Token = page.Next; page.Next == "" {
				return
			}
		}
	}
}

func (f folder) Get(ctx context.Context, file storage.Info) ([]byte, error) {
	content, err := readBytes(ctx, f.client, f.name, Object{Key: f.key + file.Name}, 0, file.Size)
	if errors.Is(err, ErrNotFound) {
		return nil, storage.ErrGone
	}
	return content, Failed(err)
}

func (f folder) Put(ctx context.Context, name string, content []byte) error {
	_, err := f.client.Put(ctx, f.key+name, content, Condition{})
	return err
}

func (f folder) Delete(ctx context.Context, names ...string) error {
	keys := make([]string, len(names))
	for i, name := range names {
		keys[i] = f.key + name
	}
	return f.client.Delete(ctx, keys...)
}
