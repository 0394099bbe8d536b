package plugins

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"sync"

	"fletch"
)

// module is the path of Fletch's module.
const module = "fletch"

// Shared returns the packages of Fletch that a job can link, with the hashes of the sources that this program was built
// from. The map must not be changed.
func Shared() map[string]string { return shared() }

var shared = sync.OnceValue(func() map[string]string {
	hashes := map[string]string{}
	err := fs.WalkDir(fletch.Sources, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if d.Name() == "testdata" {
			return fs.SkipDir
		}
		hash, files, err := hashPackage(fletch.Sources, name)
		if files > 0 {
			hashes[path.Join(module, name)] = hash
		}
		return err
	})
	if err != nil {
		panic(fmt.Sprintf("plugins: read the sources of this program: %v", err)) // they are embedded
	}
	return hashes
})

// Hash returns the hash of a shared package's sources in a directory of Fletch.
func Hash(root fs.FS, importPath string) (string, error) {
	dir, ok := strings.CutPrefix(importPath, module+"/")
	if importPath == module {
		dir, ok = ".", true
	}
	if !ok {
		return "", fmt.Errorf("%s is not a package of %s", importPath, module)
	}
	hash, _, err := hashPackage(root, dir)
	return hash, err
}

// hashPackage hashes the files of a package in the order of their names: each name, length and content.
func hashPackage(root fs.FS, dir string) (hash string, files int, err error) {
	entries, err := fs.ReadDir(root, dir)
	if err != nil {
		return "", 0, err
	}
	h, buffer := sha256.New(), make([]byte, 4<<10)
	for _, e := range entries {
		name := e.Name()
		source := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".s")
		if e.IsDir() || !source || name[0] == '_' || name[0] == '.' {
			continue // as the go tool does
		}
		if err := hashFile(h, root, path.Join(dir, name), buffer); err != nil {
			return "", 0, err
		}
		files++
	}
	return hex.EncodeToString(h.Sum(nil)), files, nil
}

// hashFile reads through a buffer, because allocating a copy of each file takes longer than hashing it.
func hashFile(h io.Writer, root fs.FS, name string, buffer []byte) error {
	f, err := root.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	fmt.Fprintf(h, "%s %d\n", path.Base(name), info.Size())
	_, err = io.CopyBuffer(h, io.LimitReader(f, info.Size()), buffer) // an os.File would ignore the buffer
	return err
}
