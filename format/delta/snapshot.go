package delta

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"fletch/format/internal/table"
)

// snapshot is one version of a table.
type snapshot struct {
	position
	header
	log     *log
	segment *segment
	schema  *schema
	zone    *time.Location // that the job has named, or nil
}

// position is a parsed table.Snapshot.ID.
type position struct {
	version int64
	tableID string
}

func (p position) String() string { return fmt.Sprintf("version %d of %s", p.version, p.tableID) }

func parsePosition(text string) (p position, ok bool) {
	version, id, _ := strings.Cut(strings.TrimPrefix(text, "version "), " of ")
	p = position{numberOr(version, -1), id}
	return p, p.version >= 0 && p.String() == text
}

// open is a table.Format.
func (o *options) open(ctx context.Context, name, at string) (*table.Snapshot, error) {
	store, err := table.OpenStore(ctx, name)
	if err != nil {
		return nil, err
	}
	if p, ok := parsePosition(at); ok {
		o = &options{version: &p.version, zone: o.zone}
	}
	l, version, err := o.find(ctx, store)
	if err != nil {
		return nil, err
	}
	s, err := l.snapshot(ctx, version, o.zone)
	if err != nil {
		return nil, err
	}
	if at != "" && at != s.String() {
		return nil, table.Errorf("the job has begun with %s, but the table was replaced since: start a new run", at)
	}
	scan := func(ctx context.Context, out *table.Scan) error { return newScanner(s, out).run(ctx, o.probing) }
	return &table.Snapshot{
		ID: s.String(), Schema: s.schema.Schema, Store: store, Scan: scan, Mark: s.mark, Revised: s.revised,
	}, nil
}

func (l *log) snapshot(ctx context.Context, version int64, zone *time.Location) (_ *snapshot, err error) {
	s := &snapshot{log: l, zone: zone}
	if s.segment, err = l.segment(version); err != nil {
		return nil, err
	}
	if s.header, err = s.segment.header(ctx, l.cache); err != nil {
		return nil, err
	}
	s.position = position{version, s.Metadata.ID}
	s.schema, err = newSchema(s.header)
	return s, err
}

// find returns the version that the options select.
func (o *options) find(ctx context.Context, store table.Store) (l *log, version int64, err error) {
	if version = math.MaxInt64; o.version != nil {
		version = *o.version
	}
	if o.asOf != nil {
		l, err = listLog(ctx, store, "")
	} else {
		l, err = openLog(ctx, store, version)
	}
	switch {
	case err != nil:
	case l.latest < 0:
		err = table.Errorf("there is no Delta Lake table, as _delta_log has no commits: name the directory that contains _delta_log")
	case o.asOf != nil:
		version, err = l.versionAt(ctx, *o.asOf)
	case o.version == nil:
		version = l.latest
	}
	return l, version, err
}
