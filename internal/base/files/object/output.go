package object

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"
	"sync/atomic"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// output is an output in a store. docs/format/output-store.md has its layout and the order of requests. Each of them may find its work already done: by an
// earlier call, by a process that has died since, or by one that does the same at the same time.
type output struct {
	client Client
	name   name // its key is that of the directory, without a slash at the end
	jobID  string
	loc    plan.Location
	token  string      // tells this value from those of the job's other processes
	inline int64       // the size of the largest file that needs no upload
	evicts bool        // it belongs to another job, and so must leave a pinned reservation alone
	clears bool        // its clean-up also removes the tombstones that have not expired
	ended  atomic.Bool // this process has published or aborted it
	sole   atomic.Bool // it was reserved through this value, and nothing else publishes it
	seen   sync.Map    // the small objects that it has read or written, by their keys: a content each
	parsed parsedManifest
	// unpublished is set while no manifest of the job can exist: only this process may write one, and it has not tried.
	unpublished atomic.Bool
	unsettled   atomic.Bool                 // its write of a manifest has ended with errUnsettled
	tombstone   atomic.Pointer[tombstone]   // nil unless one of its writes of parts may still land
	sawOrphans  atomic.Bool                 // see noteOrphans
	surveyed    atomic.Bool                 // its clean-up has begun to list what is staged
	recordBytes atomic.Int64                // of the records that its parts have written
	together    func(...func() error) error // tests replace it, to choose the order of the requests
}

// Output implements publish.Store.
func (s *store) Output(jobID string, loc plan.Location) (publish.StoreOutput, error) {
	n, err := parse(loc.Path, s.options)
	if err != nil {
		return nil, fmt.Errorf("output %w", err)
	}
	n.key = strings.TrimRight(n.key, "/")
	if n.key == "" {
		return nil, fault.Permanentf("output %s: name a directory in the bucket, as in %s://%s/counts", loc.Path, n.scheme, n.bucket)
	}
	client, err := s.client(context.Background(), n)
	if err != nil {
		return nil, fmt.Errorf("output %w", err)
	}
	return newOutput(client, n, jobID, loc), nil
}

func newOutput(client Client, n name, jobID string, loc plan.Location) *output {
	return &output{
		client: client, name: n, jobID: jobID, loc: loc, token: rand.Text(), inline: inlineBytes, together: together,
	}
}

// copiesInPlace reports whether the job replaces the output that it copies.
func (o *output) copiesInPlace() bool {
	if o.name.isPath() {
		return jobinput.CopiesInPlace(o.loc)
	}
	options, ok := strings.CutPrefix(o.loc.CopyOf, o.name.String())
	options = strings.TrimLeft(options, "/")
	return ok && (options == "" || options[0] == '?')
}

// key returns the key of a name in the output.
func (o *output) key(name string) string { return o.name.key + "/" + name }

// staged returns the key of what an attempt has committed under a name.
func (o *output) staged(name string) string { return o.key(stagingName + o.jobID + "/" + name) }

// IgnoresConditions is publish.IgnoresConditions.
func (o *output) IgnoresConditions(ctx context.Context) (bool, error) {
	return ignoresConditions(ctx, o.client, o.key(stagingName))
}

// Create implements publish.Output.
func (o *output) Create(attempt string, partition int) (*partfile.Writer, error) {
	if strings.HasSuffix(attempt, manifest.QuarantineMark) {
		return o.CreateList(attempt, partition)
	}
	return o.create(partfile.Name(attempt, partition), partName(attempt, partition, o.loc.Suffix), partition, false)
}

// CreateIn implements publish.StoreOutput. The number comes first in the part's name, so that the names sort in the order of the files. The list of
// the files is committed after them.
func (o *output) CreateIn(directory string, number int, attempt string, partition int) (*partfile.Writer, error) {
	part := path.Join(directory, partName(fmt.Sprintf("%05d-%s", number, attempt), partition, o.loc.Suffix))
	return o.create(partfile.Name(fmt.Sprintf("%s-%d", attempt, number), partition), part, partition, true)
}

// maxKey is how long a key may be in all stores, in bytes. A small part would only fail when the job is published.
const maxKey = 1024

func (o *output) create(name, part string, partition int, listed bool) (*partfile.Writer, error) {
	f := o.newFile(o.key(part))
	f.name, f.part, f.listed = name, part, listed
	if !manifest.Wrote(o.jobID, f.part) || !fs.ValidPath(f.part) {
		return nil, fault.Permanentf("output %s: job %s can't write a part with the name %s", o.name, o.jobID, f.part)
	}
	if len(f.key) > maxKey {
		return nil, fault.Permanentf("output %s: the name %s would be longer than the %d bytes that stores allow: choose a shorter output, or fewer columns",
			o.name, o.name.with(f.key), maxKey)
	}
	return o.writerOf(f, partition)
}

func (o *output) writerOf(f *file, partition int) (*partfile.Writer, error) {
	if err := f.open(); err != nil {
		return nil, fmt.Errorf("output %s: begin a part: %w", o.name, err)
	}
	return partfile.NewWriter(f, f.name, partition), nil
}

// CreateList implements publish.StoreOutput. What the process reads before it publishes the output is an object of its own.
func (o *output) CreateList(attempt string, partition int) (*partfile.Writer, error) {
	name := partfile.Name(attempt, partition)
	f := o.newFile(o.staged(name))
	f.name = name
	return o.writerOf(f, partition)
}

// readManifest returns the manifest of the output and its version, which is empty if there is none.
func (o *output) readManifest(ctx context.Context) (m manifest.Manifest, version string, err error) {
	text, version, err := o.read(ctx, o.key(manifestName))
	if errors.Is(err, ErrNotFound) && o.name.isPath() {
		if err = publish.CheckNothingLost(ctx, o.name.bucket); err == nil { // it may be back by now
			text, version, err = o.read(ctx, o.key(manifestName))
		}
	}
	if errors.Is(err, ErrNotFound) {
		o.seen.Store(o.key(manifestName), content{})
		return manifest.Manifest{}, "", nil
	}
	return o.parsed.parse(text), version, err
}

// recallManifest is readManifest without a request, if this value has read or written the manifest before. The result may be out of date.
func (o *output) recallManifest(ctx context.Context) (m manifest.Manifest, version string, err error) {
	if last, ok := o.seen.Load(o.key(manifestName)); ok {
		return o.parsed.parse(last.(content).text), last.(content).version, nil
	}
	return o.readManifest(ctx)
}
