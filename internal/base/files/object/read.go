package object

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// maxReads is how often bytes are asked for until all of them arrive.
const maxReads = 5

// content is that of a small object in one version.
type content struct {
	version string
	text    []byte
}

// read returns a small object and its version. An object that has not changed since the last time is not sent again: a job often looks at its
// reservation.
func (o *output) read(ctx context.Context, key string) (text []byte, version string, err error) {
	for range maxReads {
		var is Object
		if is, err = o.client.Stat(ctx, key); err != nil {
			return nil, "", err
		}
		if is.Size > manifest.MaxBytes {
			return nil, "", fault.Permanentf("%s has %d bytes, more than Fletch writes there", o.name.with(key), is.Size)
		}
		if text, err = o.text(ctx, is); err == nil {
			o.seen.Store(key, content{is.Version, text})
		}
		if !errors.Is(err, ErrChanged) {
			return text, is.Version, err
		}
	}
	return nil, "", err
}

// text returns a small object in a given version. It sends no request if this value has read or written that version.
func (o *output) text(ctx context.Context, is Object) ([]byte, error) {
	if last, ok := o.seen.Load(is.Key); ok && is.Version != "" && last.(content).version == is.Version {
		return last.(content).text, nil
	}
	return o.bytes(ctx, is, 0, is.Size)
}

// write stores a small object that is read again later.
func (o *output) write(ctx context.Context, key string, text []byte, when Condition) error {
	version, err := o.client.Put(ctx, key, text, when)
	if err == nil {
		o.seen.Store(key, content{version, text})
	}
	return err
}

// bytes returns length bytes of an object.
func (o *output) bytes(ctx context.Context, is Object, offset, length int64) (text []byte, err error) {
	text = make([]byte, length)
	if length == 0 {
		return text, nil
	}
	for range maxReads {
		var r io.ReadCloser
		if r, err = o.client.Get(ctx, is.Key, is.Version, offset, length); err != nil {
			return nil, err
		}
		if _, err = io.ReadFull(r, text); errors.Join(err, r.Close()) == nil {
			return text, nil
		}
	}
	return nil, fmt.Errorf("read %s: %w", o.name.with(is.Key), err)
}

// copy writes the first bytes of an object to w, and returns their checksum.
func (o *output) copy(ctx context.Context, w io.Writer, key string, length int64) (sum uint32, err error) {
	is, err := o.client.Stat(ctx, key)
	if err != nil {
		return 0, err
	}
	if is.Size < length {
		return 0, fault.Permanentf("%s has %d bytes, but %d were committed", o.name.with(key), is.Size, length)
	}
	for offset := int64(0); offset < length; offset += firstChunk {
		text, err := o.bytes(ctx, is, offset, min(firstChunk, length-offset))
		if err != nil {
			return 0, err
		}
		sum = crc32.Update(sum, localfs.Castagnoli, text)
		if _, err := w.Write(text); err != nil {
			return 0, err
		}
	}
	return sum, nil
}

// checkSum compares the checksum of what an attempt has staged with what it has committed.
func (o *output) checkSum(name string, p plan.Part, sum uint32) error {
	if sum != p.CRC32C {
		return fault.Permanentf("%s has the checksum %08x, but was committed with %08x", o.name.with(o.staged(name)), sum, p.CRC32C)
	}
	return nil
}
