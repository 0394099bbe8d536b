package delta

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// engineName is in the commits of Write.
const engineName = "Fletch"

// destination is a tablesink.Format.
type destination struct {
	name string
	zone *time.Location // see snapshot
	// cache belongs to one call of Open at a time, so that no head adds events after the cache's version.
	cache atomic.Pointer[cache]
}

func (d *destination) Store(ctx context.Context) (table.Store, error) {
	return table.OpenStore(ctx, d.name)
}

func (d *destination) Open(ctx context.Context) (tablesink.Head, error) {
	store, err := d.Store(ctx)
	if err != nil {
		return nil, err
	}
	known := d.cache.Swap(nil)
	l, err := listLatest(ctx, store, known)
	if err != nil || l.latest < 0 {
		return nil, cmp.Or(err, tablesink.ErrNoTable)
	}
	// The writer of the latest commit may have failed or died before its sync.
	log, err := store.Folder(ctx, store.Root+logDir)
	if err == nil {
		err = log.Sync()
	}
	if err != nil {
		return nil, err
	}
	if err := l.use(ctx, known); err != nil {
		return nil, err
	}
	s, err := l.snapshot(ctx, l.latest, d.zone)
	if err != nil {
		return nil, err
	}
	h := head{s, cmp.Or(orZero(l.cache).events, new(sync.Map))}
	d.cache.Store(cacheOf(h))
	return h, nil
}

// listLatest lists enough of the log for the latest version, and for checking a cache, which may be nil.
func listLatest(ctx context.Context, store table.Store, known *cache) (*log, error) {
	if known == nil {
		return openLog(ctx, store, math.MaxInt64)
	}
	return listFromCheckpoint(ctx, store, known.checkpoint, math.MaxInt64)
}

func (d *destination) Create(ctx context.Context, def *tablesink.Definition) error {
	m, err := metadataOf(def)
	if err != nil {
		return err
	}
	store, err := d.Store(ctx)
	if err != nil {
		return err
	}
	dir, err := store.Folder(ctx, store.Root)
	if err != nil {
		return err
	}
	others, err := dir.Some(ctx)
	if err != nil {
		return err
	}
	if others = slices.DeleteFunc(others, func(name string) bool { return name == "" || name[0] == '_' || name[0] == '.' }); len(others) > 0 {
		if _, err = d.Open(ctx); errors.Is(err, tablesink.ErrNoTable) { // otherwise another job was faster
			return table.Errorf("the directory has files such as %s, which the table would hide and VACUUM would delete: name an empty one", others[0])
		}
		return err
	}
	var first draft
	first.add(record{CommitInfo: &commitInfo{Timestamp: *m.CreatedTime, Operation: "CREATE TABLE", OperationParameters: map[string]string{}, EngineInfo: engineName}})
	first.add(record{Protocol: &protocol{MinReaderVersion: 1, MinWriterVersion: new(int32(2))}})
	first.add(record{Metadata: m})
	_, err = first.put(ctx, store)
	return err
}

func metadataOf(def *tablesink.Definition) (_ *metadata, err error) {
	id := make([]byte, 16)
	rand.Read(id)
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // a UUID of version 4
	m := &metadata{
		ID: string(cast.AppendUUID(nil, id)), Format: fileFormat{"parquet", map[string]*string{}}, CreatedTime: new(time.Now().UnixMilli()),
		SchemaString: typeText(&table.Field{Kind: table.Struct, Fields: def.Fields}, true), PartitionColumns: []string{}, Configuration: map[string]*string{},
	}
	for _, p := range def.Partitions {
		c := def.Source(p)
		if m.PartitionColumns = append(m.PartitionColumns, c.Name); !slices.Contains(def.Fields, c.Field) || len(def.Partitions) == len(def.Fields) {
			return nil, table.Errorf("Delta Lake partitions neither by the fields of structs nor by all columns: leave %q out of sink.By", c.Path)
		}
	}
	table.Walk(def.Fields, func(f *table.Field) {
		if strings.ContainsAny(f.Name, " ,;{}()\n\t=") {
			err = table.Errorf("the column name %q has a space or one of ,;{}()=, which Delta Lake does not allow: rename it with a tag", f.Name)
		}
	})
	return m, err
}

// typeText returns a type as JSON. Its fields can be required only if every row has it. Otherwise Spark would refuse to rewrite a null struct,
// and to alter a table with such a list or map.
func typeText(f *table.Field, inEveryRow bool) string {
	switch f.Kind {
	case table.Struct:
		var fields []string
		for _, inner := range f.Fields {
			required := inEveryRow && inner.Required
			fields = append(fields, fmt.Sprintf(`{"name":%s,"type":%s,"nullable":%t,"metadata":{}}`,
				table.Quote(inner.Name), typeText(inner, required), !required))
		}
		return `{"type":"struct","fields":[` + strings.Join(fields, ",") + "]}"
	case table.List:
		return fmt.Sprintf(`{"type":"array","elementType":%s,"containsNull":true}`, typeText(f.Fields[0], false))
	case table.Map:
		return fmt.Sprintf(`{"type":"map","keyType":%s,"valueType":%s,"valueContainsNull":true}`, typeText(f.Fields[0], false), typeText(f.Fields[1], false))
	case table.Decimal:
		return fmt.Sprintf(`"decimal(%d,%d)"`, f.Precision, f.Scale)
	}
	for name, kind := range kinds {
		if kind == f.Kind && name != "timestamp_ntz" {
			return table.Quote(name)
		}
	}
	return `"binary"` // of a fixed length
}
