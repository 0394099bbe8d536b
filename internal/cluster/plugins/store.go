package plugins

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/sys/durable"
)

// Store keeps plugins in a directory, each under its SHA-256:
//
//	<dir>/<64 hexadecimal digits>   a complete plugin, which never changes
//	<dir>/.put-<random>-<digits>    a plugin that is being written
//	<dir>/.left-<random>            a plugin that another process has left here, and that was not checked
//
// The directory belongs to one process at a time. A Store may be used by several goroutines at once.
type Store struct {
	dir   string
	cache bool
	mu    sync.Mutex // ensures that a plugin is not requested between the check of its age and its removal
}

const (
	putPattern = ".put-*"
	leftPrefix = ".left-"
)

// NewStore opens the store in a directory. It makes the directory if necessary, and removes incomplete plugins.
func NewStore(dir string) (*Store, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("make the directory for plugins: %w", err)
	}
	written, err := filepath.Glob(filepath.Join(dir, putPattern))
	if err != nil {
		return nil, err
	}
	left, err := filepath.Glob(filepath.Join(dir, leftPrefix+"*"))
	if err != nil {
		return nil, err
	}
	for _, path := range append(written, left...) {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // others remove what they have left
			return nil, fmt.Errorf("remove an incomplete plugin: %w", err)
		}
	}
	return &Store{dir: dir}, nil
}

// NewCache opens a store whose plugins can be fetched again. A crash of the machine may damage one; Preflight detects
// that.
func NewCache(dir string) (*Store, error) {
	s, err := NewStore(dir)
	if err == nil {
		s.cache = true
	}
	return s, err
}

// Put stores the plugin that r yields. When it returns, the plugin is durable, unless the store is a cache. If the
// store already has the plugin, r is not read. Put refuses a plugin whose size or SHA-256 differs from the given one.
func (s *Store) Put(ctx context.Context, sum string, size int64, r io.Reader) (err error) {
	if err := check(sum, size); err != nil {
		return err
	}
	if _, ok := s.Path(sum); ok {
		return nil
	}
	f, err := os.CreateTemp(s.dir, putPattern+"-"+sum)
	if err != nil {
		return fmt.Errorf("store a plugin: %w", err)
	}
	err = copyVerified(ctx, f, sum, size, r)
	if err == nil {
		err = s.finalize(f)
	}
	return s.name(f, sum, err)
}

// Place returns a new path in the store's directory, where another process of this machine may leave a plugin for Take.
func (s *Store) Place() (path string, err error) {
	dir, err := filepath.Abs(s.dir)
	return filepath.Join(dir, leftPrefix+rand.Text()), err
}

// Left opens what was left at a path that Place has returned.
func (s *Store) Left(path string) (*os.File, error) {
	name := filepath.Base(path)
	if !strings.HasPrefix(name, leftPrefix) {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("%.80q is no place for a plugin", name))
	}
	return os.OpenFile(filepath.Join(s.dir, name), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0) // a pipe would block
}

// Take stores the plugin that was left at a path that Place has returned. It is as careful as Put. The path is free afterwards.
func (s *Store) Take(ctx context.Context, path, sum string, size int64) error {
	if err := check(sum, size); err != nil {
		return err
	}
	f, err := s.Left(path)
	if err != nil {
		return err
	}
	if _, ok := s.Path(sum); ok {
		return errors.Join(f.Close(), os.Remove(f.Name()))
	}
	verified := make(chan error, 1)
	go func() { verified <- copyVerified(ctx, io.Discard, sum, size, io.NewSectionReader(f, 0, size+1)) }()
	err = s.finalize(f) // the disk works meanwhile
	err = errors.Join(err, <-verified)
	return s.name(f, sum, err)
}

// finalize makes a file's bytes final, and durable unless the store is a cache.
func (s *Store) finalize(f *os.File) error {
	if err := f.Chmod(0o555); err != nil || s.cache {
		return err
	}
	return f.Sync()
}

// name closes the file of a plugin and gives it its name, or removes it if there was an error.
func (s *Store) name(f *os.File, sum string, err error) error {
	if err == nil {
		err = failpoint.Check(failpoint.PluginWritten)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(fmt.Errorf("store a plugin: %w", err), os.Remove(f.Name()))
	}
	// If another goroutine has stored the same plugin in the meantime, it has the same bytes.
	if err := os.Rename(f.Name(), filepath.Join(s.dir, sum)); err != nil {
		return errors.Join(fmt.Errorf("store a plugin: %w", err), os.Remove(f.Name()))
	}
	// A rename does nothing if both names are links to one file, as after two calls of Take at once.
	if err := os.Remove(f.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store a plugin: %w", err)
	}
	s.Path(sum) // its last use is now, however old a linked file is, and however long it took to arrive
	if s.cache {
		return nil
	}
	return durable.SyncDir(s.dir)
}

// copyVerified copies r to w, and checks its size and SHA-256.
func copyVerified(ctx context.Context, w io.Writer, sum string, size int64, r io.Reader) error {
	h := sha256.New()
	n, err := io.Copy(io.MultiWriter(w, h), &cancelled{ctx, io.LimitReader(r, size+1)})
	if err != nil {
		return err
	}
	if n > size {
		return fmt.Errorf("%w: it has more than the expected %d bytes", ErrDamaged, size)
	}
	if n < size {
		return fmt.Errorf("%w: it has %d instead of %d bytes", ErrDamaged, n, size)
	}
	if got := hex.EncodeToString(h.Sum(nil)); got != sum {
		return fmt.Errorf("%w: its SHA-256 is %s, want %s", ErrDamaged, got, sum)
	}
	return nil
}

// cancelled is a reader that fails once ctx has ended.
type cancelled struct {
	ctx context.Context
	r   io.Reader
}

func (c *cancelled) Read(p []byte) (int, error) {
	if c.ctx.Err() != nil {
		return 0, context.Cause(c.ctx)
	}
	return c.r.Read(p)
}

// Path returns the file of a plugin, if the store has it. This counts as a use of the plugin, so Collect keeps it for a
// while. The file's modification time does not change, because Preflight takes a change of it for a sign that the file
// is being written.
func (s *Store) Path(sum string) (path string, ok bool) {
	if checkSum(sum) != nil {
		return "", false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	path = filepath.Join(s.dir, sum)
	return path, os.Chtimes(path, time.Now(), time.Time{}) == nil
}

// Size returns the size of a plugin, if the store has it. This does not count as a use.
func (s *Store) Size(sum string) (size int64, ok bool) {
	if checkSum(sum) != nil {
		return 0, false
	}
	p, err := s.stat(sum)
	return p.Size, err == nil
}

// Stored is a plugin in a store, or a file that was left for Take.
type Stored struct {
	Name string // the SHA-256 of a plugin
	Size int64
	Used time.Time // when it was last stored or requested
}

// List returns what the store has, the least recently used first.
func (s *Store) List() ([]Stored, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, fmt.Errorf("list plugins: %w", err)
	}
	var all []Stored
	for _, e := range entries {
		if checkSum(e.Name()) != nil && !strings.HasPrefix(e.Name(), leftPrefix) {
			continue
		}
		if p, err := s.stat(e.Name()); err == nil {
			all = append(all, p)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("list plugins: %w", err)
		}
	}
	slices.SortFunc(all, func(a, b Stored) int { return a.Used.Compare(b.Used) })
	return all, nil
}

// Sizes returns the size of each plugin by its SHA-256, including those that Put is still writing. It skips what can't be read.
func (s *Store) Sizes() map[string]int64 {
	sizes := map[string]int64{}
	entries, _ := os.ReadDir(s.dir) //nolint:errcheck // see above
	for _, e := range entries {
		if p, err := s.stat(e.Name()); err == nil {
			sizes[p.Name[strings.LastIndex(p.Name, "-")+1:]] += p.Size
		}
	}
	return sizes
}

func (s *Store) stat(name string) (Stored, error) {
	var info unix.Stat_t
	err := unix.Lstat(filepath.Join(s.dir, name), &info)
	return Stored{Name: name, Size: info.Size, Used: time.Unix(info.Atim.Unix())}, err
}

// Remove removes what List has returned, unless it was requested since.
func (s *Store) Remove(p Stored) (removed bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, err := s.stat(p.Name)
	if err == nil && now.Used.Equal(p.Used) {
		err = os.Remove(filepath.Join(s.dir, p.Name))
		removed = err == nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, fmt.Errorf("remove a plugin: %w", err)
	}
	return removed, nil
}

// Collect removes the plugins that keep does not want, unless they were stored or requested since a time. It also removes what was left
// for Take before that: the process that left it must have died.
func (s *Store) Collect(keep func(sum string) bool, since time.Time) error {
	all, err := s.List()
	for _, p := range all {
		if p.Used.Before(since) && (strings.HasPrefix(p.Name, leftPrefix) || !keep(p.Name)) {
			_, failed := s.Remove(p)
			err = errors.Join(err, failed)
		}
	}
	return err
}

// MaxStoredBytes limits a file in a store. It has room for the archive of a job's files: they may be as large as a plugin, and each has a header.
const MaxStoredBytes = MaxBytes + 64<<20

// check checks what a plugin is to be stored as.
func check(sum string, size int64) error {
	if size < 0 || size > MaxStoredBytes {
		return fault.WithClass(fault.Permanent, fmt.Errorf("the plugin has %d bytes, but a plugin may have at most %d", size, int64(MaxStoredBytes)))
	}
	return checkSum(sum)
}

// checkSum checks that sum is a SHA-256 and nothing else. It comes from other machines and becomes a file name.
func checkSum(sum string) error {
	if len(sum) != hex.EncodedLen(sha256.Size) || strings.Trim(sum, "0123456789abcdef") != "" {
		return fault.WithClass(fault.Permanent, fmt.Errorf("%.80q is not a SHA-256: it must have 64 hexadecimal digits in lower case", sum))
	}
	return nil
}
