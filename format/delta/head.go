package delta

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
	"fletch/internal/base/files/provider"
)

// head is a tablesink.Head.
type head struct {
	*snapshot
	events *sync.Map // see cache
}

func (h head) Version() string { return h.String() }

func (h head) Define(mode tablesink.Mode) (*tablesink.Definition, error) {
	for name := range h.Metadata.Configuration {
		if constraint, ok := strings.CutPrefix(strings.ToLower(name), "delta.constraints."); ok {
			return nil, unwritable("has the CHECK constraint %.100q", constraint)
		}
	}
	if mode != tablesink.Append && h.Metadata.property("delta.appendOnly") == "true" {
		return nil, table.Errorf("the table has the property delta.appendOnly, so no rows can be replaced: append, or unset it")
	}
	s, err := (&schema{writing: true}).parse(h.header)
	if err = cmp.Or(h.Protocol.checkWritable(), err); err != nil {
		return nil, err
	}
	d := &tablesink.Definition{Fields: s.Fields, IDs: s.mapped, DataDir: h.log.store.Root}
	for _, f := range s.partitions {
		d.Partitions = append(d.Partitions, tablesink.Partition{Source: f.ID, Transform: tablesink.Identity})
	}
	d.Described = map[string]tablesink.Detail{}
	for _, key := range h.indexed(d) {
		d.Described[key] = tablesink.ShortBounds
	}
	return d, nil
}

// columnRules is what the metadata of a column demands of writers.
type columnRules struct {
	Invariant json.RawMessage `json:"delta.invariants"`
	Generated json.RawMessage `json:"delta.generationExpression"`
	Identity  json.RawMessage `json:"delta.identity.start"`
	Default   json.RawMessage `json:"CURRENT_DEFAULT"`
	CharType  string          `json:"__CHAR_VARCHAR_TYPE_STRING"`
}

func (r columnRules) applyTo(f *table.Field) error {
	switch f.HasDefault = r.Default != nil; {
	case r.Invariant != nil:
		return unwritable("has an invariant on column %.100q", f.Name)
	case r.Generated != nil:
		return unwritable("has the generated column %.100q", f.Name)
	case r.Identity != nil:
		return unwritable("has the identity column %.100q", f.Name)
	case r.CharType != "" || charType.MatchString(f.Type):
		f.Type = cmp.Or(r.CharType, f.Type)
		if _, err := fmt.Sscanf(f.Type, "varchar(%d)", &f.MaxChars); err != nil { // it is padded, or nested
			f.Kind, f.Fields = table.Null, nil
		}
	}
	return nil
}

// marker has the actions by which writers keep something in a table.
type marker struct {
	Txn            *transaction
	DomainMetadata *domainMetadata
}

// newest returns the newest action of a kind that is wanted, or none.
func (h head) newest(ctx context.Context, kind string, wanted func(*marker) bool) (found marker, _ error) {
	s := h.segment
	visit := func(m *marker) error {
		if !wanted(m) {
			return nil
		}
		if found = *m; m.DomainMetadata != nil { // its strings may be views of a batch
			m.DomainMetadata.Configuration = strings.Clone(m.DomainMetadata.Configuration)
		}
		return errFound
	}
	err := eachCommit(ctx, s.store, s.commits, func(f logFile) error { return readJSON(ctx, s.store, f, visit, kind) })
	if err == nil {
		err = readCheckpoint(ctx, s.store, s.checkpoint, nil, visit)
	}
	return found, table.Ignore(err, errFound)
}

// appID names the txn action whose version is a tablesink.State.File. Every writer's checkpoints keep such actions, and unlike a change of
// the table's properties, they don't fail the transactions of others.
func appID(key string) string { return "fletch." + key }

func (h head) State(ctx context.Context, key string) (tablesink.State, error) {
	m, err := h.newest(ctx, "txn", func(m *marker) bool { return m.Txn != nil && m.Txn.AppID == appID(key) })
	return tablesink.State{File: orZero(m.Txn).Version}, err
}

func (h head) HasFiles(ctx context.Context) (bool, error) {
	err := h.segment.replay(ctx, nil, func(*fileAction) error { return errFound })
	return errors.Is(err, errFound), table.Ignore(err, errFound)
}

func (head) NextSequence() int64 { return 0 }

func (h head) CheckCommit(ctx context.Context) error {
	log, err := h.log.store.Folder(ctx, h.log.store.Root+logDir)
	if disk, ok := log.(provider.LocalFolder); ok {
		return disk.CheckPutNew(ctx)
	}
	return err
}

func txnID(t tablesink.Try) string { return fmt.Sprint("fletch-", t.ID) }

func (h head) Outcome(ctx context.Context, t tablesink.Try) (tablesink.Outcome, error) {
	base, ok := parsePosition(t.Base)
	if ok && base.version == h.version {
		return tablesink.Pending, nil
	}
	next, err := h.commitsAfter(ctx, base.version, base.version+1)
	if err != nil || !ok || next == nil {
		return tablesink.Unknown, err
	}
	info, err := infoOf(ctx, h.log.store, next[0])
	if info.TxnID == txnID(t) {
		return tablesink.Landed, err
	}
	return tablesink.Lost, err
}

// commitsAfter returns those up to last, or nil if any has expired.
func (h head) commitsAfter(ctx context.Context, version, last int64) (commits []logFile, err error) {
	l := h.log
	if len(l.commits) == 0 || l.commits[0].version > version+1 {
		if l, err = listLog(ctx, l.store, fmt.Sprintf("%020d", max(version, 0))); err != nil {
			return nil, err
		}
	}
	commits, _ = l.between(version+1, last) //nolint:errcheck // it only names the missing one
	return commits, nil
}
