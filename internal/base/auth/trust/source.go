package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/xdg"
)

// Source is the file with a secret. It reloads the file when that changes.
type Source struct {
	path string
	role Role        // of this process
	warn func(error) // is called once when the file can't be read any more; may be nil

	mu      sync.Mutex
	secret  *Secret
	info    fs.FileInfo // of the file when it was read
	checked time.Time
	failed  error // why the file could not be read since then; nil if it could
}

// checkEvery is how often a Source checks whether its file has changed, at most.
const checkEvery = time.Second

// Open reads the secret in a file. warn is called once when the file can't be read any more; it may be nil.
func Open(path string, warn func(error)) (*Source, error) { return openAs(Owner, path, warn) }

func openAs(role Role, path string, warn func(error)) (*Source, error) {
	if err := checkPath(path); err != nil {
		return nil, err
	}
	s := &Source{path: path, role: role, warn: warn}
	return s, s.read()
}

func (s *Source) read() error {
	info, err := os.Stat(s.path)
	if err != nil {
		return fmt.Errorf("the cluster's secret: %w", err)
	}
	secret, err := readAs(s.role, s.path)
	if err == nil {
		s.secret, s.info = secret, info
	}
	return err
}

// Secret returns the file's secret. If the file has become unreadable, it is the last one.
func (s *Source) Secret() *Secret {
	secret, failed := s.refresh()
	if failed != nil && s.warn != nil {
		s.warn(failed)
	}
	return secret
}

// refresh returns the secret, and why the file can't be read if that is new.
func (s *Source) refresh() (secret *Secret, failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := time.Now(); now.Sub(s.checked) > checkEvery {
		s.checked = now
		info, err := os.Stat(s.path)
		if err == nil && (!os.SameFile(info, s.info) || info.ModTime() != s.info.ModTime() || info.Size() != s.info.Size()) {
			err = s.read()
		}
		if s.failed == nil {
			failed = err
		}
		s.failed = err
	}
	return s.secret, failed
}

// OwnPath returns the path of this user's default secret. Commands, and clusters that the user starts on this machine, use it.
func OwnPath() (string, error) { return xdg.State("secret") }

// Own returns this user's default secret. If there is none, it makes one.
func Own(warn func(error)) (*Source, error) {
	path, err := OwnPath()
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		secret, err := New()
		if err == nil {
			err = Create(path, secret)
		}
		if err != nil && !errors.Is(err, fs.ErrExist) { // another process was faster
			return nil, fmt.Errorf("make your secret: %w: name that of the cluster with --secret, or set XDG_STATE_HOME to a directory that this user may write to", err)
		}
	}
	return Open(path, warn)
}

// Create writes a secret to a new file, which appears whole or not at all. It makes the directory.
func Create(path string, secret *Secret) error { return write(path, secret, os.Link) }

// Replace overwrites the file of a secret atomically. It preserves owner and mode, and follows symbolic links.
func Replace(path string, secret *Secret) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return write(path, secret, func(from, to string) error {
		owner := info.Sys().(*syscall.Stat_t)
		if err := os.Chown(from, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
		if err := os.Chmod(from, info.Mode().Perm()); err != nil {
			return err
		}
		return os.Rename(from, to)
	})
}

func write(path string, secret *Secret, publish func(from, to string) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-")
	if err != nil {
		return err
	}
	_, err = f.Write(secret.Encode())
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = publish(f.Name(), path)
	}
	if left := os.Remove(f.Name()); !errors.Is(left, fs.ErrNotExist) { // it may have been renamed
		err = errors.Join(err, left)
	}
	if err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}
