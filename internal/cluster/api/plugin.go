package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"

	"fletch/internal/base/sys/platform"
)

// SendPlugin sends a plugin from r in chunks. If the receiver ends the stream early, SendPlugin returns nil: the
// receiver's reply says why.
func SendPlugin(sha256 string, size int64, r io.Reader, send func(*PluginChunk) error) error {
	chunk := &PluginChunk{Sha256: sha256, Size: size}
	for {
		buffer := make([]byte, min(ChunkBytes, max(size, 1))) // a new one for each chunk, because a message may be sent later
		n, err := io.ReadFull(r, buffer)
		ended := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !ended {
			return err
		}
		if chunk.Data = buffer[:n]; n > 0 || chunk.Sha256 != "" {
			if err := send(chunk); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
		}
		if ended {
			return nil
		}
		chunk = &PluginChunk{}
	}
}

// Upload opens a stream of PutPlugin or StorePlugin, lets write send its chunks, and waits for the reply. write may return io.EOF if the plugin or the
// stream has ended. In the second case the reply says why.
func Upload(
	ctx context.Context, open func(context.Context, ...grpc.CallOption) (Cluster_PutPluginClient, error), write func(send func(*PluginChunk) error) error,
) error {
	stream, err := open(ctx)
	if err != nil {
		return err
	}
	if err := write(stream.Send); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	_, err = stream.CloseAndRecv()
	return err
}

// LeavePlugin makes a plugin's file available at a path that its receiver has named, on the same machine. final says that the bytes of the
// file never change, so that a link will do. Between file systems it copies.
func LeavePlugin(f *os.File, path string, final bool) error {
	if !strings.HasPrefix(filepath.Base(path), placePrefix) {
		return fmt.Errorf("%.100q is no place for a plugin", path)
	}
	if open, ok := platform.DescriptorPath(f.Fd()); ok && final {
		if unix.Linkat(unix.AT_FDCWD, open, unix.AT_FDCWD, path, unix.AT_SYMLINK_FOLLOW) == nil {
			return nil
		}
	}
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Seek(0, io.SeekStart)
	if err == nil {
		_, err = io.Copy(to, f) // the kernel copies
	}
	if err = errors.Join(err, to.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// placePrefix starts the name of each path that a plugins.Store offers. With other names, a master could plant files that the sender's programs use.
const placePrefix = ".left-"
