package plugins

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"

	"fletch/fault"
	"fletch/internal/base/sys/platform"
)

// fletch build writes the program that opens a plugin behind the plugin, so that any fletch can submit the file. What reads a plugin
// passes over the program. A static job has the opposite order, so that its file can be executed: the program, and then a manifest that
// stands in for the plugin.

const (
	packedMagic = "FLETCH PROGRAM1\n"
	packedBytes = 8 + 8 + sha256.Size + len(packedMagic) // the last bytes of the file
)

// packed describes the program at the end of a file.
type packed struct {
	plugin int64  // the length of the plugin, where the program begins
	length int64  // of the compressed program
	size   int64  // of the program
	sum    string // its SHA-256
}

// readPacked reads the end of a file of the given size. If the file has no program, all of it is the plugin.
func readPacked(r io.ReaderAt, size int64) (packed, error) {
	p := packed{plugin: size}
	if size < int64(packedBytes) {
		return p, nil
	}
	end := make([]byte, packedBytes)
	if _, err := r.ReadAt(end, size-int64(packedBytes)); err != nil {
		return p, fmt.Errorf("read the end of the plugin: %w", err)
	}
	if string(end[packedBytes-len(packedMagic):]) != packedMagic {
		return p, nil
	}
	length, whole := binary.LittleEndian.Uint64(end), binary.LittleEndian.Uint64(end[8:])
	if length > uint64(size)-uint64(packedBytes) || whole > MaxBytes {
		return p, fmt.Errorf("%w: its end describes a program of %d bytes, compressed to %d", ErrDamaged, whole, length)
	}
	p.length, p.size, p.sum = int64(length), int64(whole), hex.EncodeToString(end[16:16+sha256.Size])
	p.plugin = size - int64(packedBytes) - p.length
	return p, nil
}

// Pack writes a plugin and the program that opens it to one file.
func Pack(w io.Writer, plugin, program string) error {
	buffered := bufio.NewWriterSize(w, 1<<20)
	if err := copyFile(buffered, plugin); err != nil {
		return err
	}
	counted := &counter{w: buffered}
	z, err := zstd.NewWriter(counted, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}
	whole, h := &counter{w: z}, sha256.New()
	if err := errors.Join(copyFile(io.MultiWriter(whole, h), program), z.Close()); err != nil {
		return err
	}
	end := binary.LittleEndian.AppendUint64(nil, uint64(counted.n))
	end = binary.LittleEndian.AppendUint64(end, uint64(whole.n))
	if _, err := buffered.Write(append(h.Sum(end), packedMagic...)); err != nil {
		return err
	}
	return buffered.Flush()
}

// PackStatic writes a static program and its manifest to one file.
func PackStatic(w io.Writer, manifest, program string) error {
	if err := copyFile(w, program); err != nil {
		return err
	}
	return copyFile(w, manifest)
}

func copyFile(w io.Writer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}

// counter counts the bytes that are written to w.
type counter struct {
	w io.Writer
	n int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}

// Packed is a file that fletch build has written. It has a plugin, and usually a program.
type Packed struct {
	file *os.File
	packed
	static *Manifest // nil unless the file is a static program
}

// OpenPacked opens a file that fletch build has written.
func OpenPacked(path string) (*Packed, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	p := &Packed{file: f}
	info, err := f.Stat()
	if err == nil {
		p.packed, err = readPacked(f, info.Size())
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	// Preflight reports what is wrong with a manifest.
	if m, err := readManifest(f, info.Size()); err == nil && m.Static != "" && !p.HasProgram() {
		if checkSum(m.SHA256) != nil || m.Size <= 0 || m.Size > min(MaxBytes, info.Size()) {
			return nil, errors.Join(fmt.Errorf("%s: %w", path, ErrDamaged), f.Close())
		}
		p.static, p.size, p.sum = m, m.Size, m.SHA256
	}
	return p, nil
}

// Close closes the file.
func (p *Packed) Close() error { return p.file.Close() }

// HasProgram tells whether the file has a program.
func (p *Packed) HasProgram() bool { return p.sum != "" }

// IsStatic tells whether the file is a static program.
func (p *Packed) IsStatic() bool { return p.static != nil }

// CheckPlatform returns an error if the file is a static program that this machine can't run.
func (p *Packed) CheckPlatform() error {
	if p.static == nil || p.static.Static == ThisPlatform {
		return nil
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf(
		"%s is a program for %q, and this machine is %s: run or submit it on such a machine, or name the job's directory instead",
		p.file.Name(), p.static.Static, ThisPlatform))
}

// ProgramSum returns the SHA-256 that the program should have.
func (p *Packed) ProgramSum() string { return p.sum }

// Plugin writes the plugin to a new file.
func (p *Packed) Plugin(path string) error {
	var start int64
	if p.static != nil {
		start = p.static.Size
	}
	return Create(path, 0o644, func(f *os.File) error {
		_, err := p.file.Seek(start, io.SeekStart)
		if err == nil {
			_, err = io.CopyN(f, p.file, p.plugin-start) // the kernel copies
		}
		return err
	})
}

// Program writes the program to a new file, and verifies it.
func (p *Packed) Program(path string) error {
	var program io.Reader = io.NewSectionReader(p.file, 0, p.size)
	if p.static == nil {
		z, err := zstd.NewReader(io.NewSectionReader(p.file, p.plugin, p.length))
		if err != nil {
			return err
		}
		defer z.Close()
		program = z
	}
	return Create(path, 0o755, func(f *os.File) error {
		h := sha256.New()
		n, err := io.Copy(io.MultiWriter(f, h), io.LimitReader(program, p.size+1))
		if err == nil && (n != p.size || hex.EncodeToString(h.Sum(nil)) != p.sum) {
			err = ErrDamaged
		}
		return err
	})
}

// Create writes a new file. It lets the disk begin to write, so that a master on this machine waits less for it.
func Create(path string, mode os.FileMode, fill func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	err = fill(f)
	platform.StartWriting(f)
	return errors.Join(err, f.Close())
}
