package object

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
)

// chunked is an uploader that sends its chunks while it is written.
type chunked struct {
	*target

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

func (*chunked) open() error { return nil }

func (f *chunked) Write(p []byte) (n int, err error) {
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

func (f *chunked) nextChunk() (err error) {
	size := cmp.Or(f.output.client.Limits().ChunkBytes, chunkBytes(f.sent))
	if len(f.tags) == MaxChunks {
		return fault.Permanentf("%s would have more than the %d chunks of %d MiB that the store allows: write smaller files with the option FileSize, or "+
			"larger chunks, as with s3://bucket/dir?piece_mib=128", f.output.name.with(f.key), MaxChunks, size>>20)
	}
	if f.filled, err = chunkMemory.take(size); err != nil {
		return fmt.Errorf("hold a chunk of %s: %w", f.output.name.with(f.key), err)
	}
	return nil
}

func (f *chunked) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// send uploads the chunk that was filled, while the next one is filled.
func (f *chunked) send() {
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

func (f *chunked) upload(number int, content []byte) (tag string, err error) {
	id, err := f.begin()
	if err == nil {
		err = failpoint.Check(failpoint.OutputUploading)
	}
	if err != nil {
		return "", err
	}
	return f.output.client.Upload(f.ctx, f.key, id, number, content)
}

// flush uploads the remaining chunks, unless the file is small. The result is valid until Close.
func (f *chunked) flush() (c committed, err error) {
	c = committed{Bytes: f.bytes}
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
func (f *chunked) Close() error {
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

// abandon removes the file's upload, if it has begun.
func (f *chunked) abandon() (err error) {
	if f.stop != nil {
		if id, failed := f.begin(); failed == nil {
			err = f.output.client.Abandon(context.Background(), f.key, id)
		}
	}
	return err
}
