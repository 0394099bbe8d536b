package checkpoint

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"fletch/internal/base/plan"
)

// seal is the file that says that a checkpoint is complete.
type seal struct {
	plan.Seal
	ID     string    `json:"id"`
	Sealed time.Time `json:"sealed"`
}

// Seal records that the checkpoint with an ID is complete.
func (d Dir) Seal(ctx context.Context, id string, s plan.Seal) error {
	return d.folder.Put(ctx, sealPrefix+id, appendValue(nil, format, &seal{s, id, time.Now().UTC()}))
}

func (d Dir) readSeal(ctx context.Context, id string) (s seal, err error) {
	if err := get(ctx, d, sealPrefix+id, &s); err != nil {
		return s, err
	}
	valid, last := s.ID == id, -1
	for _, p := range s.Pieces {
		valid, last = valid && p.Partition > last && p.Partition < plan.MaxPartitions, p.Partition
	}
	if !valid || slices.ContainsFunc(slices.Concat(s.Pieces, s.Quarantine), func(p plan.Part) bool { return p.Rows < 0 || p.Bytes < 0 }) {
		return s, d.damaged(sealPrefix+id, errors.New("it is not the seal of this checkpoint"))
	}
	return s, nil
}

// PutQuarantine keeps a copy of the lines of a part of the quarantine, for a run that skips the stage that has written them.
func (d Dir) PutQuarantine(ctx context.Context, part plan.Part, write func(io.Writer) error) error {
	name := quarantinePrefix + part.Name
	if err := d.folder.Delete(ctx, name); err != nil { // a job on another cluster may have had the same ID
		return err
	}
	file, err := d.folder.Create(name)
	if err != nil {
		return err
	}
	buf := bufio.NewWriterSize(file, copyBytes)
	if err = cmp.Or(write(buf), buf.Flush()); err == nil {
		err = file.Commit()
	}
	if err != nil {
		return errors.Join(err, file.Discard())
	}
	return nil
}

// copyBytes is how much of a quarantine is read or written at once.
const copyBytes = 1 << 20

// Quarantine calls each with the lines that PutQuarantine has kept. They can be trusted only if it returns nil.
func (d Dir) Quarantine(ctx context.Context, part plan.Part, each func(line []byte) error) error {
	name := quarantinePrefix + part.Name
	file, err := d.open(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewReaderSize(io.NewSectionReader(file, 0, part.Bytes), int(min(part.Bytes, copyBytes)))
	for sum := uint32(0); ; {
		line, err := lines.ReadSlice('\n')
		switch sum = crc32.Update(sum, castagnoli, line); {
		case err == nil:
			if err := each(line); err != nil {
				return err
			}
		case err != io.EOF && !errors.Is(err, bufio.ErrBufferFull): // a wrapped io.EOF is a failure of the store
			return err
		case len(line) > 0 || sum != part.CRC32C:
			return d.damaged(name, errors.New("its checksum does not match"))
		default:
			return nil
		}
	}
}
