package storage

import (
	"context"
	"crypto/rand"
)

// NoMoreReadable returns a folder whose new files can be read only by the users who can read all models: see
// audience.Create. A folder in a store is returned as it is.
//
// NoMoreReadable is not an API: it is exported for Fletch's own packages.
func NoMoreReadable(f Folder, models []string) Folder {
	switch f := f.(type) {
	case localFolder:
		return privateFolder{f, models}
	case privateFolder:
		return privateFolder{f.localFolder, models}
	}
	return f
}

type privateFolder struct {
	localFolder
	models []string
}

func (f privateFolder) Create(name string) (FolderFile, error) { return f.create(name, f.models) }

func (f privateFolder) Put(_ context.Context, name string, content []byte) error {
	return f.put(unfinishedPrefix+rand.Text(), name, content, f.models, func() error { return nil })
}

func (f privateFolder) PutIf(_ context.Context, name string, content []byte, check func() error) error {
	return f.putIf(name, content, f.models, check)
}
