package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// destination is a tablesink.Format.
type destination struct {
	table *catalog.Table
	store atomic.Pointer[table.Store] // as of the last load
	// locating lets one call of Store load the metadata, which may be large, for those that overlap with it.
	locating *semaphore.Weighted
}

func (d *destination) Store(ctx context.Context) (table.Store, error) {
	if err := d.locating.Acquire(ctx, 1); err != nil {
		return table.Store{}, err
	}
	defer d.locating.Release(1)
	if known := d.store.Load(); known != nil {
		return *known, nil
	}
	h, err := d.load(ctx)
	if err != nil {
		return table.Store{}, err
	}
	return h.store, nil
}

func (d *destination) Open(ctx context.Context) (tablesink.Head, error) { return d.load(ctx) }

func (d *destination) load(ctx context.Context) (*head, error) {
	loaded, err := d.table.LoadToWrite(ctx)
	if errors.As(err, new(catalog.NotFoundError)) {
		return nil, tablesink.ErrNoTable
	} else if err != nil {
		return nil, err
	}
	v, err := selection{}.view(loaded.Metadata, "")
	if err != nil {
		return nil, err
	}
	h := &head{scan: newScan(v, new(table.Scan)), destination: d}
	h.writing, v.Location = true, strings.TrimRight(cmp.Or(v.Location, rootOf(loaded.Location)), "/")
	if err := json.Unmarshal(loaded.Metadata, &h.settings); err != nil {
		return nil, damaged("the metadata file", err)
	}
	if v.store, err = table.StoreAt(v.Location, loaded.Options); err == nil {
		d.store.Store(new(v.store))
	}
	return h, err
}

func (d *destination) Create(ctx context.Context, def *tablesink.Definition) error {
	var fields []string
	for i, p := range def.Partitions {
		name := def.Source(p).Path
		if kind, _, _ := strings.Cut(p.Transform, "["); kind != tablesink.Identity {
			for name += "_" + kind; slices.ContainsFunc(def.Fields, func(f *table.Field) bool { return f.Name == name }); {
				name += "_"
			}
		} else if def.Source(p).Kind == table.Fixed { // Iceberg 1.12 for Java decodes it as if it had a length
			return table.Errorf("Spark can't read a table that is partitioned by an array of bytes: make %q a []byte, or partition by a bucket of it", name)
		}
		fields = append(fields, fmt.Sprintf(`{"field-id":%d,"source-id":%d,"name":%s,"transform":%q}`,
			firstPartitionID+i, p.Source, table.Quote(name), p.Transform))
	}
	return d.table.Create(ctx, catalog.NewTable{
		Schema:     fmt.Appendf(nil, `{"type":"struct","schema-id":0,"fields":%s}`, fieldsText(def.Fields)),
		Spec:       fmt.Appendf(nil, `{"spec-id":0,"fields":[%s]}`, strings.Join(fields, ",")),
		Properties: map[string]string{"format-version": "2"},
	})
}

func fieldsText(fields []*table.Field) string {
	texts := make([]string, len(fields))
	for i, f := range fields {
		texts[i] = fmt.Sprintf(`{"id":%d,"name":%s,"required":%t,"type":%s}`,
			f.ID, table.Quote(f.Name), f.Required, typeText(f))
	}
	return "[" + strings.Join(texts, ",") + "]"
}

// typeText returns a type as JSON.
func typeText(f *table.Field) string {
	switch in := f.Fields; f.Kind {
	case table.Struct:
		return `{"type":"struct","fields":` + fieldsText(in) + "}"
	case table.List:
		return fmt.Sprintf(`{"type":"list","element-id":%d,"element":%s,"element-required":%t}`, in[0].ID, typeText(in[0]), in[0].Required)
	case table.Map:
		return fmt.Sprintf(`{"type":"map","key-id":%d,"key":%s,"value-id":%d,"value":%s,"value-required":%t}`,
			in[0].ID, typeText(in[0]), in[1].ID, typeText(in[1]), in[1].Required)
	case table.Decimal:
		return fmt.Sprintf(`"decimal(%d, %d)"`, f.Precision, f.Scale)
	case table.Fixed:
		return fmt.Sprintf(`"fixed[%d]"`, f.Length)
	}
	for name, kind := range primitives {
		if kind == f.Kind && name != "timestamp" {
			return table.Quote(name)
		}
	}
	return `"int"` // of fewer bits
}
