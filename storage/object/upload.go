package object

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"fletch/internal/diag/failpoint"
	"fletch/storage/object/retry"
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

// file is a storage.PartFile. Its chunks are uploaded while it is written.
type file struct {
	output *output
	name   string          // of the staged file
	part   string          // the name of the part; empty if the file is an object as soon as it is committed
	key    string          // of the object
	listed bool            // a list of such files is committed after it
	parent context.Context // ends all requests but those of Remove; may be nil

	filled *chunk // what is not being uploaded yet; nil if there is nothing
	bytes  int64
	sent   int64 // of bytes

	uploads sync.WaitGroup
	stop    context.CancelFunc // nil until the first chunk is uploaded
	ctx     context.Context
	begin   func() (string, error)

	mu   sync.Mutex
	tags []string
	err  error // of an upload
}

// afterReserve returns the context for writing a file. The store has accepted the reservation, if only from another process.
func afterReserve() context.Context { return retry.Reached(context.Background()) }

func (f *file) Name() string { return f.name }

func (f *file) SetContext(ctx context.Context) { f.parent = retry.Reached(ctx) }

func (f *file) context() context.Context { return cmp.Or(f.parent, afterReserve()) }

func (f *file) Write(p []byte) (n int, err error) {
	for n < len(p) {
		if f.filled == nil {
			if err := f.nextChunk(); err != nil {
				return n, err
			}
		}
		taken := f.filled.write(p[n:])
		n += taken
		f.bytes += int64(taken)
		if f.filled.isFull() {
			f.send()
		}
		if err := f.failed(); err != nil {
			return n, err
		}
	}
	return n, nil
}

func (f *file) nextChunk() (err error) {
	size := cmp.Or(f.output.client.Limits().ChunkBytes, chunkBytes(f.sent))
	if len(f.tags) == MaxChunks {
		return retry.Permanentf("%s would have more than the %d chunks of %d MiB that the store allows: write smaller files with the option FileSize, or "+
			"larger chunks, as with s3://bucket/dir?piece_mib=128", f.output.name.with(f.key), MaxChunks, size>>20)
	}
	if f.filled, err = chunkMemory.take(size); err != nil {
		return fmt.Errorf("hold a chunk of %s: %w", f.output.name.with(f.key), err)
	}
	return nil
}

func (f *file) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// send uploads the chunk that was filled, while the next one is filled.
func (f *file) send() {
	if f.stop == nil {
		f.ctx, f.stop = context.WithCancel(f.context())
		f.begin = sync.OnceValues(func() (string, error) { return f.output.client.Begin(f.ctx, f.key) })
	}
	p, number := f.filled, len(f.tags)
	f.filled = nil
	f.sent = f.bytes
	f.mu.Lock()
	f.tags = append(f.tags, "")
	f.mu.Unlock()
	chunkMemory.sends(p)
	f.uploads.Go(func() {
		defer chunkMemory.release(p)
		tag, err := f.upload(number, p.content)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.tags[number] = tag
		if err != nil && f.err == nil {
			f.err = fmt.Errorf("upload %s: %w", f.output.name.with(f.key), err)
			f.stop()
		}
	})
}

func (f *file) upload(number int, content []byte) (tag string, err error) {
	id, err := f.begin()
	if err == nil {
		err = failpoint.Check(failpoint.OutputUploading)
	}
	if err != nil {
		return "", err
	}
	return f.output.client.Upload(f.ctx, f.key, id, number, content)
}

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
		return retry.Permanentf("%w", errEnded)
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

// flush uploads the remaining chunks, unless the file is small. The result is valid until Close.
func (f *file) flush() (c committed, err error) {
	c = committed{Part: f.part, Bytes: f.bytes}
	if f.filled != nil {
		chunkMemory.shrink(f.filled)
	}
	if f.stop == nil && f.bytes <= f.output.inline {
		if f.filled != nil {
			c.Content = f.filled.content
		}
		return c, nil
	}
	if f.filled != nil {
		f.send()
	}
	f.uploads.Wait()
	if f.err != nil {
		return c, f.err
	}
	c.Upload, err = f.begin()
	c.Tags = f.tags
	return c, err
}

// Close ends the uploads of a file that was not committed.
func (f *file) Close() error {
	if f.stop != nil {
		f.stop()
	}
	f.uploads.Wait()
	if f.filled != nil {
		chunkMemory.release(f.filled)
		f.filled = nil
	}
	return nil
}

func (f *file) Remove() error {
	return errors.Join(f.abandon(), f.output.client.Delete(context.Background(), f.output.staged(f.name)))
}

// abandon removes the file's upload, if it has begun.
func (f *file) abandon() (err error) {
	if f.stop != nil {
		if id, failed := f.begin(); failed == nil {
			err = f.output.client.Abandon(context.Background(), f.key, id)
		}
	}
	return err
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
		err = retry.Permanentf("%w: its upload was removed, perhaps by a rule of the bucket: run the job again", err)
	}
	if err == nil && is.Size != c.Bytes {
		err = retry.Permanentf("%s has %d bytes, but %d were committed", o.name.with(key), is.Size, c.Bytes)
	}
	return err
}
