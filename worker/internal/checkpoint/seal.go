package checkpoint

import (
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"fletch/internal/plan"
)

// seal is the file that says that a checkpoint is complete.
type seal struct {
	plan.Seal
	ID     string    `json:"id"`
	Sealed time.Time `json:"sealed"`
}

// Seal records that the checkpoint with an ID is complete.
func (d Dir) Seal(ctx context.Context, id string, s plan.Seal) error {
	return put(ctx, d, sealPrefix+id, &seal{s, id, time.Now().UTC()})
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
func (d Dir) PutQuarantine(ctx context.Context, part plan.Part, lines []byte) error {
	return d.folder.Put(ctx, quarantinePrefix+part.Name, lines)
}

// Quarantine returns the lines that PutQuarantine has kept.
func (d Dir) Quarantine(ctx context.Context, part plan.Part) ([]byte, error) {
	name := quarantinePrefix + part.Name
	file, err := d.open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	lines, err := d.readAt(file, name, 0, min(file.Size(), part.Bytes))
	if err == nil && (int64(len(lines)) != part.Bytes || crc32.Checksum(lines, castagnoli) != part.CRC32C || part.Rows > part.Bytes) {
		return nil, d.damaged(name, errors.New("its checksum does not match"))
	}
	return lines, err
}
