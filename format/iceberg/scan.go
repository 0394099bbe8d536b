package iceberg

import (
	"context"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"fletch/fault"
	"fletch/format/internal/table"
)

const (
	maxRequests = 32       // at once
	maxDecoders = 4        // at once; each holds a decompressed block
	bufferBytes = 64 << 20 // for Avro files that are requested and not yet decoded; a larger file is read alone
)

// scan finds the files of a view.
type scan struct {
	*view
	*table.Scan
	deletes deleteIndex
	writing bool // manifest lists keep their summaries

	buffer, decoders *semaphore.Weighted
	listSchemas      avroSchemas[manifest]
	entrySchemas     avroSchemas[entry]

	mu    sync.Mutex
	specs map[int32]*spec
}

func newScan(v *view, out *table.Scan) *scan {
	return &scan{
		view: v, Scan: out, specs: map[int32]*spec{}, buffer: semaphore.NewWeighted(bufferBytes), decoders: semaphore.NewWeighted(maxDecoders),
		deletes: deleteIndex{schema: v.schema, byFile: map[string]*fileDeletes{}, byPartition: map[string][]*deleteGroup{}},
	}
}

// scan is table.Snapshot.Scan.
func (v *view) scan(ctx context.Context, out *table.Scan) (err error) {
	s := newScan(v, out)
	var list []*manifest
	if out.Since == "" || out.Since == v.position(noSnapshot) { // if the table was empty, all its rows are new, whatever its history is
		if list, err = s.manifests(ctx, v.snapshot); err == nil && out.Revised {
			err = s.followAll(ctx, list)
		}
	} else {
		list, err = s.appended(ctx)
	}
	if err != nil {
		return err
	}
	if out.Revised {
		redos, err := s.laterRedos(ctx)
		if err != nil {
			return err
		}
		list = append(list, redos...)
	}
	if err := s.eachFile(ctx, list, ofDeletes, s.addDeletes); err != nil {
		return err
	}
	return s.eachFile(ctx, list, ofData, s.addData)
}

// eachFile reads the manifests that have one kind of content. It calls visit concurrently.
func (s *scan) eachFile(ctx context.Context, list []*manifest, content int32, visit func(*contentFile) error) error {
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRequests)
	for _, m := range list {
		if m.Content == content && !m.pruned {
			reads.Go(func() error {
				return s.readAvro(ctx, m.Location, m.Size, maxManifestBytes, func(data []byte) error { return s.parseManifest(ctx, m, data, visit) })
			})
		}
	}
	return reads.Wait()
}

// eachDataFile visits the data files of some manifests one at a time, whatever the job's conditions are. It says
// whether the delete files of other manifests may apply.
func (v *view) eachDataFile(ctx context.Context, data, deletes []*manifest, visit func(*contentFile, bool)) error {
	s := newScan(v, new(table.Scan))
	if err := s.eachFile(ctx, unpruned(deletes), ofDeletes, s.deletes.add); err != nil {
		return err
	}
	var mu sync.Mutex
	return s.eachFile(ctx, unpruned(data), ofData, func(f *contentFile) error {
		file := table.File{Location: f.Location, Sequence: f.sequence}
		s.deletes.attach(&file, f.partition)
		mu.Lock()
		defer mu.Unlock()
		visit(f, file.Vector != nil || len(file.Positions) > 0 || len(file.Shared) > 0)
		return nil
	})
}

func unpruned(list []*manifest) []*manifest {
	copies := make([]*manifest, len(list))
	for i, m := range list {
		copies[i] = new(*m)
		copies[i].pruned = m.isEmpty()
	}
	return copies
}

// readAvro reads a file and parses it, within the limits of the scan. size and limit are those of table.Store.ReadAll.
// An error of parse means that the file is damaged, unless it is from table.Errorf and so has its own advice.
func (s *scan) readAvro(ctx context.Context, location string, size, limit int64, parse func([]byte) error) error {
	weight := min(size, bufferBytes)
	if size <= 0 {
		weight = bufferBytes / 8
	}
	if err := s.buffer.Acquire(ctx, weight); err != nil {
		return err
	}
	defer s.buffer.Release(weight)
	data, err := s.store.ReadAll(ctx, location, size, limit)
	if err != nil {
		return err
	}
	if err := s.decoders.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.decoders.Release(1)
	if err = parse(data); err == nil || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if fault.ClassOf(err) == fault.Permanent {
		return err
	}
	return damaged(location, err)
}

func (s *scan) addDeletes(f *contentFile) error {
	// The other columns of an equality delete say nothing about the rows that it deletes.
	if f.Content == equalityDeletes && !s.MayMatch(func(field *table.Field) table.Bounds {
		if !slices.Contains(f.EqualityIDs, field.ID) {
			return table.Bounds{}
		}
		return f.bounds(field)
	}) {
		return nil
	}
	if err := f.checkReadable(); err != nil {
		return err
	}
	return s.deletes.add(f)
}

func (s *scan) addData(f *contentFile) error {
	constants := f.partition.constants()
	if !s.MayMatch(func(field *table.Field) table.Bounds {
		if i := slices.IndexFunc(constants, func(c table.Constant) bool { return c.ID == field.ID }); i >= 0 {
			return table.Exactly(constants[i].Value)
		}
		if s.schema.names != nil && field.Stored == nil { // an imported file may have statistics of a column that is no longer mapped
			return table.Bounds{}
		}
		return f.bounds(field)
	}) {
		return nil
	}
	if err := f.checkReadable(); err != nil {
		return err
	}
	file := table.File{Location: strings.Clone(f.Location), Size: f.Size, Rows: f.Rows, Constants: constants, Sequence: f.sequence}
	s.deletes.attach(&file, f.partition)
	return s.Add(file)
}
