// Package dirclient is an object.Client over the directory of an output, so that the protocol of stores can commit it.
// A key is a path in the directory, and an object is an ordinary file. Importing the package makes
// sink.CommitByManifest work. It knows files, not commits: see docs/format/output-store.md#on-a-file-system.
//
// It uses no flock, because a stalled holder would block all others, and NFS may grant one to two machines.
// Invariants:
//
//  1. A file gets its name only when it is complete and synced: by a link if the name is free, and otherwise by a
//     rename. Only one conditional write or rename holds the lock at a time: see lock.go.
//  2. What a method reports is durable. So reads sync directories too: the writer may have died before its own sync.
//     On macOS, only Stat and conditional writes flush the drive.
//  3. A name is looked up only after its directories were opened and revalidated, so that no cache answers.
//  4. Any process may remove an empty directory, a draft or a lock directory at any time. Whoever needed it starts
//     again.
package dirclient

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

func init() {
	publish.RegisterManifestOutputs(func(jobID, path string, loc plan.Location) publish.ManifestOutput {
		c := New(path)
		c.otherOutputs = loc.OtherOutputs
		return object.InDirectory(c, path, jobID, loc)
	})
}

// Client implements object.FileClient. Several clients, also on different machines, may use one directory at once.
type Client struct {
	root    string
	staging string // has the next two
	uploads string
	locks   string

	otherOutputs []string // as in plan.Location

	spellings vfs.Spellings // of the directories of completed uploads
	mountFits atomic.Bool   // see checkMount
}

// New returns the client for a directory. It makes that when it first writes, but not its parent.
func New(dir string) *Client {
	root := filepath.Clean(dir)
	staging := filepath.Join(root, manifest.StagingName)
	return &Client{
		root:    root,
		staging: staging,
		uploads: filepath.Join(staging, manifest.UploadsName),
		locks:   filepath.Join(staging, manifest.LocksName),
	}
}

// Limits implements object.Client.
func (*Client) Limits() object.Limits { return object.Limits{Unordered: true} }

func (c *Client) path(key string) string { return filepath.Join(c.root, key) }

// errDisturbed means that another process has got in the way of a call, which has changed nothing.
var errDisturbed = errors.New("other processes keep changing it")

// maxTries bounds the repetitions of a call that is disturbed. Together their pauses last about 20 seconds.
const maxTries = 100

// persist repeats a call while other processes remove what it needs (invariant 4).
func persist(ctx context.Context, call func() error) error {
	pauses := backoff.Backoff{First: time.Millisecond, Max: 300 * time.Millisecond}
	for tries := 1; ; tries++ {
		err := call()
		again := (localfs.IsGone(err) || errors.Is(err, errDisturbed)) && !errors.Is(err, errNoParent)
		if !again || tries == maxTries {
			return explain(err)
		}
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
}

func ignoreGone(err error) error {
	if localfs.IsGone(err) {
		return nil
	}
	return err
}

// explain says what to do about an error of the file system.
func explain(err error) error {
	switch {
	case fault.ClassOf(err) == fault.Permanent:
		return err
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fault.OfMachine(fault.Permanentf("grant this user the permission, or choose another output: %w", err))
	case localfs.IsFull(err):
		return fault.WithClass(fault.Permanent, fmt.Errorf("the disk or quota is full: free some space: %w", err))
	}
	return err
}
