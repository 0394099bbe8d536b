package object

import (
	"cmp"
	"context"
	"io"
	"regexp"
	"strings"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// FileClient is a Client whose bucket is a directory. Stream replaces Begin and Upload, so that a part is written once,
// without a buffer.
type FileClient interface {
	Client
	// Stream begins an upload. Complete needs no tags for it.
	Stream(ctx context.Context, key string) (Stream, error)
	// Size returns the size of an object that List has given UnknownSize, or ErrNotFound.
	Size(ctx context.Context, key string) (int64, error)
	// Settle returns when no conditional write of a dead process can take effect any more.
	Settle(ctx context.Context) error
	// Probe returns an error unless the file system can make conditional writes.
	Probe(ctx context.Context) error
}

// UnknownSize is what a FileClient lists for a published part. Each size would cost a call, and only repairs need it.
const UnknownSize = -1

// Stream receives the content of an upload. Its opener closes it.
type Stream interface {
	io.WriteCloser
	// Upload returns the ID for Complete and Abandon.
	Upload() string
	// Finish closes the stream, and makes the upload durable.
	Finish() error
}

// InDirectory returns the output that is the whole bucket of a client. path is that directory.
func InDirectory(client FileClient, path, jobID string, loc plan.Location) publish.ManifestOutput {
	o := newOutput(client, name{bucket: path, key: "."}, jobID, loc)
	o.together = inOrder
	return directory{o, client}
}

// inOrder replaces together in a directory, where requests take little time and all begin with the same system call.
// The run simulator could not tell them apart.
func inOrder(requests ...func() error) (first error) {
	for _, request := range requests {
		first = cmp.Or(first, request())
	}
	return first
}

// parallel returns how many lists are read or uploads are abandoned at once: see inOrder.
func (o *output) parallel() int {
	if o.name.isPath() {
		return 1
	}
	return Parallel
}

type directory struct {
	*output
	files FileClient
}

func (d directory) Probe(ctx context.Context) error { return d.wrap(d.files.Probe(ctx)) }

func (d directory) Settle(ctx context.Context) error { return d.wrap(d.files.Settle(ctx)) }

func (d directory) Clear() error {
	d.clears = true
	if err := d.Reserve(false); err != nil {
		return err
	}
	return d.Abort()
}

// recordForm matches the names in the directory of a job's records.
var recordForm = regexp.MustCompile(
	`^(` + beatName + `|` + manifest.ReplacesName + `|quarantine-[0-9a-f]+|[^/]+\.[0-9]{5,})$`)

// isForeign reports whether another program has staged a file in a directory, as Spark does under the same name.
func (o *output) isForeign(name string) bool {
	below, isStaged := strings.CutPrefix(name, stagingName)
	if !isStaged || !o.name.isPath() {
		return false
	}
	job, record, ofJob := strings.Cut(below, "/")
	if !ofJob {
		return !manifest.IsStagedName(below) && !strings.HasPrefix(below, probePrefix)
	}
	return job != o.jobID && (!manifest.IsRecordsName(job) || !recordForm.MatchString(record))
}

// streamed is the uploader of a FileClient.
type streamed struct {
	*target
	client FileClient
	stream Stream // nil until open has succeeded
	bytes  int64
}

func (f *streamed) open() (err error) {
	if f.stream == nil {
		f.stream, err = f.client.Stream(f.context(), f.key)
	}
	return err
}

func (f *streamed) Write(p []byte) (int, error) {
	if err := f.open(); err != nil {
		return 0, err
	}
	n, err := f.stream.Write(p)
	f.bytes += int64(n)
	return n, err
}

func (f *streamed) flush() (committed, error) {
	if err := f.open(); err != nil {
		return committed{}, err
	}
	return committed{Bytes: f.bytes, Upload: f.stream.Upload()}, f.stream.Finish()
}

func (f *streamed) Close() error {
	if f.stream == nil {
		return nil
	}
	return f.stream.Close()
}

func (f *streamed) abandon() error {
	if f.stream == nil {
		return nil
	}
	return f.client.Abandon(context.Background(), f.key, f.stream.Upload())
}
