package object

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"

	"fletch/fault"
	"fletch/internal/base/files/object/retry"
)

// committed is what an attempt has committed of a part, as JSON. The part appears when it is completed.
type committed struct {
	Part  string `json:"part"` // its name in the output
	Bytes int64  `json:"bytes"`
	// Content holds a small part inline, so that it needs no upload.
	Content []byte `json:"content,omitempty"`
	// Upload and Tags are those of the chunks that are stored.
	Upload string   `json:"upload,omitempty"`
	Tags   []string `json:"tags,omitempty"`
}

// inlineBytes is how large a part may be to pass through the process that publishes it.
const inlineBytes = 256 << 10

// maxRecord limits how much of a record is read, in bytes. It has room for the tags of MaxChunks.
const maxRecord = 8 << 20

// keptRecordBytes is how much of its records a sole job keeps in memory, so that it need not read them to publish.
const keptRecordBytes = 4 << 20

// file is a partfile.File.
type file struct {
	*target
	uploader
	name   string // of the staged file
	part   string // the name of the part; empty if the file is an object as soon as it is committed
	listed bool   // a list of such files is committed after it
}

// target is the object that a file becomes.
type target struct {
	output *output
	key    string
	parent context.Context // ends all requests but those of Remove; may be nil
}

// uploader stores the content of a file, which stays invisible until it is completed.
type uploader interface {
	io.WriteCloser
	// open does what need not wait for the first write. It may be left out.
	open() error
	// flush stores what is missing. The result is valid until Close.
	flush() (committed, error)
	// abandon removes the upload, if it has begun.
	abandon() error
}

func (o *output) newFile(key string) *file {
	t := &target{output: o, key: key}
	if client, ok := o.client.(FileClient); ok {
		return &file{target: t, uploader: &streamed{target: t, client: client}}
	}
	return &file{target: t, uploader: &chunked{target: t}}
}

// afterReserve returns the context for writing a file. The store has accepted the reservation, if only from another process.
func afterReserve() context.Context { return retry.Reached(context.Background()) }

func (f *file) Name() string { return f.name }

func (f *file) SetContext(ctx context.Context) { f.parent = retry.Reached(ctx) }

func (t *target) context() context.Context { return cmp.Or(t.parent, afterReserve()) }

// Sync stores what is missing, and then the record that the part is committed. Another attempt may have won, and the job may have published the
// output and removed the rest. Then Sync returns an error, so that this part is removed as well.
//
// Sync writes the record and then reads the reservation, while clean removes the reservation and then lists the records. So at least one of them
// notices the other. A crash before the record leaves only an invisible upload, which clean abandons.
//
// A sole job cleans up in this process. So a flag says whether the listing will see the record, and the reservation may be read at the same
// time: that only stops a job early whose commit would fail.
func (f *file) Sync() error {
	o := f.output
	held := func() error { _, _, err := o.held(f.context()); return err }
	switch {
	case f.listed:
		return f.store()
	case o.sole.Load():
		if err := o.together(f.store, held); err != nil || !o.surveyed.Load() {
			return err
		}
		return fault.Permanentf("%w", errEnded)
	}
	if err := f.store(); err != nil {
		return err
	}
	return held()
}

func (f *file) store() error {
	ctx := f.context()
	c, err := f.flush()
	if err != nil {
		return err
	}
	if f.part == "" {
		return f.output.complete(ctx, f.key, c, Condition{})
	}
	c.Part = f.part
	record, err := json.Marshal(c)
	if err != nil {
		return err
	}
	o := f.output
	if o.sole.Load() && o.recordBytes.Add(int64(len(record))) <= keptRecordBytes {
		return o.write(ctx, o.staged(f.name), record, Condition{})
	}
	_, err = o.client.Put(ctx, o.staged(f.name), record, Condition{})
	return err
}

func (f *file) Remove() error {
	return errors.Join(f.abandon(), f.output.client.Delete(context.Background(), f.output.staged(f.name)))
}

// completeOnce is complete without regard to requests that land late.
func (o *output) completeOnce(ctx context.Context, key string, c committed, when Condition) error {
	if c.Upload == "" {
		_, err := o.client.Put(ctx, key, c.Content, when)
		if !errors.Is(err, ErrChanged) {
			return err
		}
	} else if err := o.client.Complete(ctx, key, c.Upload, c.Tags); !errors.Is(err, ErrNotFound) {
		return err
	}
	is, err := o.client.Stat(ctx, key)
	if errors.Is(err, ErrNotFound) {
		err = fault.Permanentf("%w: its upload was removed, perhaps by a rule of the bucket: run the job again", err)
	}
	if err == nil && is.Size != c.Bytes {
		err = fault.Permanentf("%s has %d bytes, but %d were committed", o.name.with(key), is.Size, c.Bytes)
	}
	return err
}
