package delta

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/format/internal/form"
	"fletch/format/internal/tablesink"
	"fletch/format/sink"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/provider"
)

// Checkpoint writes a classic checkpoint of a try's version, if one is due. It leaves out later versions, because their
// writers may still find them overwritten.
func (h head) Checkpoint(ctx context.Context, landed tablesink.Try) (err error) {
	base, _ := parsePosition(landed.Base)
	version := base.version + 1
	if version != h.version && h.isCheckpointDue(version) {
		h.snapshot, err = h.log.snapshot(ctx, version, nil) // a checkpoint copies partition values as text
	}
	if err != nil || !h.isCheckpointDue(version) {
		return err
	}
	return h.writeCheckpoint(ctx)
}

// isCheckpointDue is false for a table that asks for another kind of checkpoint, which is left to its other writers.
func (h head) isCheckpointDue(version int64) bool {
	m := h.Metadata
	otherKind := h.Protocol.has("v2Checkpoint") ||
		m.property("delta.checkpoint.writeStatsAsStruct") == "true" ||
		m.property("delta.checkpoint.writeStatsAsJson") == "false"
	return !otherKind && version-h.lastCheckpoint() >= numberOr(m.property("delta.checkpointInterval"), 10)
}

func (h head) lastCheckpoint() int64 {
	if h.segment.checkpoint == nil {
		return 0
	}
	return h.segment.checkpoint[0].version
}

func (h head) writeCheckpoint(ctx context.Context) error {
	w, err := newCheckpointWriter(h)
	if err != nil {
		return err
	}
	store, commits := h.log.store, h.segment.commits
	if err := cmp.Or(
		eachCommit(ctx, store, commits, func(f logFile) error { return readJSON(ctx, store, f, w.from(f.version)) }),
		readCheckpoint(ctx, store, h.segment.checkpoint, nil, refuseSidecar),
		readCheckpoint(ctx, store, h.segment.checkpoint, nil, w.from(h.lastCheckpoint())),
		w.flush(), w.file.Close(),
	); err != nil {
		return err
	}
	log, err := store.Folder(ctx, store.Root+logDir)
	if err != nil {
		return err
	}
	if made, err := log.PutNew(ctx, fmt.Sprintf("%020d.checkpoint.parquet", h.version), w.content.Bytes()); err != nil || !made {
		return err
	}
	if _, onDisk := log.(provider.LocalFolder); onDisk { // Hadoop would verify the new file by the checksum of its own
		err = log.Delete(ctx, "._last_checkpoint.crc")
	}
	return cmp.Or(err,
		log.Put(ctx, "_last_checkpoint", fmt.Appendf(nil, `{"version":%d,"size":%d,"sizeInBytes":%d}`, h.version, w.rows, w.content.Len())))
}

func refuseSidecar(row *struct{ Sidecar *struct{ Path string } }) error {
	if row.Sidecar != nil {
		return errors.New("the last checkpoint has sidecars, although the table no longer has the feature v2Checkpoint")
	}
	return nil
}

// checkpointWriter gets actions from the newest to the oldest, and writes those that still count.
type checkpointWriter struct {
	files   *fileSet
	markers map[string]bool
	expired int64 // the time up to which VACUUM needs no remove actions

	builder *batch.RowBuilder
	file    exec.Writer
	content bytes.Buffer
	rows    int64
}

func newCheckpointWriter(h head) (*checkpointWriter, error) {
	codec, err := form.Write(reflect.TypeFor[record](), new(form.Sink), []sink.Option{sink.Natural()})
	if err != nil {
		return nil, err
	}
	e, err := tablesink.EncodingOf(codec.Schema())
	if err != nil {
		return nil, err
	}
	w := &checkpointWriter{files: newFileSet(h.log.store), markers: map[string]bool{}, builder: codec.NewBuilder(memory.DefaultAllocator)}
	w.expired = expiry(cmp.Or(h.Metadata.property("delta.deletedFileRetentionDuration"), "1 week"))
	if w.file, err = e.NewWriter(&w.content); err != nil {
		return nil, err
	}
	m := *h.Metadata
	m.Configuration, m.Format.Options, m.PartitionColumns = orEmpty(m.Configuration), orEmpty(m.Format.Options), append([]string{}, m.PartitionColumns...)
	return w, cmp.Or(w.write(&record{Protocol: h.Protocol}), w.write(&record{Metadata: &m}))
}

// expiry returns the time that was an interval ago, or -1 unless it understands the interval.
func expiry(interval string) int64 {
	words := strings.Fields(strings.TrimPrefix(interval, "interval"))
	if len(words) != 2 {
		return -1
	}
	unit := map[string]time.Duration{"minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour, "week": 7 * 24 * time.Hour}[strings.TrimSuffix(words[1], "s")]
	if n := numberOr(words[0], -1); unit > 0 && n >= 0 && n < 1<<30 {
		return time.Now().UnixMilli() - n*unit.Milliseconds()
	}
	return -1
}

// from returns the function that takes the actions of a version.
func (w *checkpointWriter) from(version int64) func(*record) error {
	return func(r *record) error {
		counts, err := w.counts(r, version)
		if err != nil || !counts {
			return err
		}
		return w.write(r)
	}
}

func (w *checkpointWriter) counts(r *record, version int64) (bool, error) {
	first := func(key string) bool {
		defer func() { w.markers[key] = true }()
		return !w.markers[key]
	}
	switch {
	case r.Txn != nil:
		return first("t" + r.Txn.AppID), nil
	case r.DomainMetadata != nil:
		return first("d"+r.DomainMetadata.Domain) && !r.DomainMetadata.Removed, nil
	case r.Add != nil && r.Add.DeletionVector != nil && r.Add.Stats == nil:
		return false, fmt.Errorf("the file %.200q has a deletion vector, but no statistics as JSON", r.Add.Path)
	case r.Add != nil:
		r.Add.DataChange, r.Add.PartitionValues = false, orEmpty(r.Add.PartitionValues)
		return w.files.add(&fileAction{Path: r.Add.Path, DeletionVector: r.Add.DeletionVector}, version)
	case r.Remove != nil:
		r.Remove.DataChange = false
		newest, err := w.files.remove(&fileAction{Path: r.Remove.Path, DeletionVector: r.Remove.DeletionVector}, version)
		return newest && orZero(r.Remove.DeletionTimestamp) > w.expired, err
	}
	return false, nil
}

func (w *checkpointWriter) write(r *record) error {
	w.rows++
	if err := w.builder.Append(unsafe.Pointer(r), 1); err != nil || w.builder.Bytes() < exec.BatchBytes {
		return err
	}
	return w.flush()
}

func (w *checkpointWriter) flush() error {
	if w.builder.Len() == 0 {
		return nil
	}
	rec := w.builder.Record()
	defer rec.Release()
	return w.file.Write(rec)
}
