package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// All names begin with prefix, and nothing else in the directory is ever read or removed, except the temporary files of provider.Folder.
const (
	prefix           = "fletch-"
	recordName       = prefix + "run"
	sealPrefix       = prefix + "seal."
	piecePrefix      = prefix + "piece."
	loopPrefix       = prefix + "loop."
	quarantinePrefix = prefix + "quarantine."
)

// Each file ends with a JSON value and a footer that has the format, the value's length and its CRC32C.
const (
	format      = 1
	zonedFormat = 2 // of a piece whose times have zones, which a reader of format 1 would take for other instants
	footerForm  = "\nfletch-checkpoint %04d %08x %08x\n"
	footerBytes = len("\nfletch-checkpoint 0001 00000000 00000000\n")
	maxValue    = 64 << 20 // bytes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Dir is the checkpoint directory of a job. Its methods block, and may be called concurrently.
type Dir struct{ folder provider.Folder }

// Open returns the directory of a graph that has one. It does not make it.
//
// Its files are no more readable than the graph's outputs. Each of their partitions may have its own permissions, and
// there may be very many. So they count as a place with unknown ones.
func Open(ctx context.Context, g *plan.Graph) (Dir, error) {
	folder, err := provider.FolderAt(ctx, g.Checkpoints.Dir)
	models := g.Outputs()
	if slices.ContainsFunc(g.Sinks(), func(n *plan.Node) bool { return len(n.Sink.By) > 0 }) {
		models = append(models, "partitions")
	}
	return Dir{provider.NoMoreReadable(folder, models)}, err
}

// damaged returns the error for a file that is not as it was written.
func (d Dir) damaged(name string, why error) error {
	return fault.WithClass(fault.FetchFailed, fmt.Errorf("%w: %s/%s: %w", plan.ErrDamaged, d.folder, name, why))
}

// open opens a file that has to be there.
func (d Dir) open(ctx context.Context, name string) (provider.File, error) {
	if !strings.HasPrefix(name, prefix) || strings.Contains(name, "/") {
		return nil, d.damaged(name, errors.New("no file of a job has such a name"))
	}
	file, err := d.folder.Open(ctx, name)
	if errors.Is(err, provider.ErrGone) {
		return nil, d.damaged(name, err)
	}
	return file, err
}

// readAt returns bytes of a file, in new memory.
func (d Dir) readAt(file io.ReaderAt, name string, from, to int64) ([]byte, error) {
	b := make([]byte, to-from)
	switch n, err := file.ReadAt(b, from); {
	case n == len(b):
		return b, nil
	case errors.Is(err, io.EOF):
		return nil, d.damaged(name, io.ErrUnexpectedEOF)
	default:
		return nil, fmt.Errorf("read %s/%s: %w", d.folder, name, err)
	}
}

// appendValue appends a value and the footer of a file with a format.
func appendValue[T any](dst []byte, version int, value *T) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // all values are plain
	}
	return appendFooter(append(dst, text...), version, text)
}

func appendFooter(dst []byte, version int, value []byte) []byte {
	return fmt.Appendf(dst, footerForm, version, len(value), crc32.Checksum(value, castagnoli))
}

// readValue reads the value at the end of a file, and returns where it begins.
func readValue[T any](d Dir, file io.ReaderAt, size int64, name string, value *T) (start int64, err error) {
	end := size - int64(footerBytes)
	if end < 0 {
		return 0, d.damaged(name, io.ErrUnexpectedEOF)
	}
	footer, err := d.readAt(file, name, end, size)
	if err != nil {
		return 0, err
	}
	version, length, sum, ok := parseFooter(string(footer))
	if !ok || length > min(end, maxValue) {
		return 0, d.damaged(name, errors.New("its end is not a footer"))
	}
	text, err := d.readAt(file, name, end-length, end)
	switch {
	case err != nil:
		return 0, err
	case crc32.Checksum(text, castagnoli) != sum:
		return 0, d.damaged(name, errors.New("its checksum does not match"))
	case version > format && name == recordName: // in another file, the number is more likely damaged
		return 0, fault.Permanentf("%s has format %d, which a later Fletch has written: use that version, "+
			"or start over in another directory (--checkpoints)", d.folder, version)
	case version != format && (version != zonedFormat || !IsPiece(name)):
		return 0, d.damaged(name, fmt.Errorf("it has format %d", version))
	}
	if err := json.Unmarshal(text, value); err != nil {
		return 0, d.damaged(name, err)
	}
	return end - length, nil
}

func parseFooter(footer string) (version int, length int64, sum uint32, ok bool) {
	_, err := fmt.Sscanf(footer, "\nfletch-checkpoint %d %x %x", &version, &length, &sum)
	return version, length, sum, err == nil && length >= 0 && fmt.Sprintf(footerForm, version, length, sum) == footer
}

// get reads a file that is one value.
func get[T any](ctx context.Context, d Dir, name string, value *T) error {
	file, err := d.open(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = readValue(d, file, file.Size(), name, value)
	return err
}

// list returns the wanted names with a prefix, in order.
func (d Dir) list(ctx context.Context, prefix string, wanted func(name string) bool) (names []string, _ error) {
	for info, err := range d.folder.List(ctx, prefix, wanted) {
		if err != nil {
			return nil, err
		}
		names = append(names, info.Name)
	}
	slices.Sort(names)
	return names, nil
}

// remove removes the chosen files with a prefix.
func (d Dir) remove(ctx context.Context, prefix string, chosen func(name string) bool) error {
	names, err := d.list(ctx, prefix, chosen)
	if err != nil || len(names) == 0 {
		return err
	}
	return d.folder.Delete(ctx, names...)
}
