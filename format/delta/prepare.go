package delta

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// forever is the last millisecond of the year 9999. As the time of a txn action, it outlasts delta.setTransactionRetentionDuration.
const forever = 253402300799999

// overwrite is the mode of a commit that replaces rows.
const overwrite = "Overwrite"

// These are operationParameters, because Spark's DESCRIBE HISTORY leaves out unknown fields of commitInfo.
const (
	jobParameter    = "fletchJob"
	runParameter    = "fletchRun"
	repairParameter = "fletchRepair"
)

// successor is the commit that follows a head.
type successor struct {
	head
	*tablesink.Commit
	draft    draft
	now      int64
	replaced map[string]bool

	survey  *survey
	doubted *doubt          // one that decides whether a file is replaced
	weighed map[string]bool // the partitions whose doubts were looked at, by table.Key
}

func (h head) Prepare(ctx context.Context, c *tablesink.Commit) (tablesink.Publish, error) {
	s := &successor{head: h, Commit: c, draft: draft{version: h.version + 1}, now: time.Now().UnixMilli()}
	s.replaced, s.survey, s.weighed = c.Replaced(), newSurvey(h.snapshot), map[string]bool{}
	steps := []func(context.Context) error{s.describe}
	if c.Mode != tablesink.Append {
		steps = append(steps, s.checkUnchanged)
	}
	if !c.OnlyAppends() {
		steps = append(steps, s.removeFiles)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.checkZone(); err != nil {
		return nil, err
	}
	if c.Key != "" {
		s.draft.add(record{Txn: &transaction{AppID: appID(c.Key), Version: c.State.File, LastUpdated: new(int64(forever))}})
	}
	if err := s.addFiles(ctx); err != nil { // last, so that readCommit notices if earlier lines are cut off too
		return nil, err
	}
	return func(ctx context.Context) (bool, error) { return s.draft.put(ctx, s.log.store) }, nil
}

// describe adds the commit's first action.
func (s *successor) describe(ctx context.Context) error {
	var rows, size int64
	for _, f := range s.Files {
		rows, size = rows+f.Rows, size+f.Size
	}
	info := &commitInfo{
		Timestamp: s.now, Operation: "WRITE", EngineInfo: engineName, TxnID: txnID(s.Try), FletchSink: s.Sink,
		OperationParameters: s.parameters(), IsBlindAppend: s.OnlyAppends() && s.Blind,
		OperationMetrics: map[string]string{"numFiles": fmt.Sprint(len(s.Files)), "numOutputRows": fmt.Sprint(rows), "numOutputBytes": fmt.Sprint(size)},
	}
	const enabled = "delta.enableInCommitTimestamps"
	if s.Protocol.has("inCommitTimestamp") && cmp.Or(s.Metadata.property(enabled), s.Metadata.property(enabled+"-preview")) == "true" {
		last, err := commitTime(ctx, s.log.store, logFile{location: s.log.store.Root + logDir + commitName(s.version), version: s.version})
		if err != nil {
			return err
		}
		info.InCommitTimestamp = max(s.now, last.UnixMilli()+1)
	}
	s.draft.add(record{CommitInfo: info})
	return nil
}

func (s *successor) parameters() map[string]string {
	all := map[string]string{
		"mode":          "Append",
		jobParameter:    s.Job,
		runParameter:    s.Run,
		repairParameter: string(s.Repair),
	}
	if !s.OnlyAppends() {
		all["mode"] = overwrite
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

const rowTracking = "delta.rowTracking"

func (s *successor) addFiles(ctx context.Context) error {
	d, err := s.Define(s.Mode)
	if err != nil {
		return err
	}
	indexed := s.indexed(d)
	rowID, err := s.nextRowID(ctx)
	if err != nil {
		return err
	}
	if err := s.survey.read(ctx, surveyedFiles); err != nil {
		return err
	}
	spelling := s.survey.spelling()
	for _, f := range s.Files {
		add := &addRecord{
			Path: f.Name, Size: f.Size, ModificationTime: s.now, DataChange: true, PartitionValues: map[string]*string{}, Stats: new(statsText(d.Fields, indexed, f)),
		}
		for i, column := range s.schema.partitions {
			spelling.set(add, column, f.Partition[i])
		}
		if rowID != nil {
			add.BaseRowID, add.DefaultRowCommitVersion, rowID = rowID, &s.draft.version, new(*rowID+f.Rows)
		}
		s.draft.add(record{Add: add})
	}
	if rowID != nil {
		s.draft.add(record{DomainMetadata: &domainMetadata{Domain: rowTracking, Configuration: fmt.Sprintf(`{"rowIdHighWaterMark":%d}`, *rowID-1)}})
	}
	return nil
}

// indexed returns the keys of the columns that get statistics. If the table asks for particular ones, all do.
func (h head) indexed(d *tablesink.Definition) map[*table.Field]string {
	most, keys := numberOr(h.Metadata.property("delta.dataSkippingNumIndexedCols"), 32), map[*table.Field]string{}
	all := most < 0 || h.Protocol.has("clustering") || h.Metadata.property("delta.dataSkippingStatsColumns") != ""
	for _, c := range d.Columns() {
		if (all || int64(len(keys)) < most) && !slices.ContainsFunc(d.Partitions, func(p tablesink.Partition) bool { return p.Source == c.ID }) {
			keys[c.Field] = c.Key
		}
	}
	return keys
}

// nextRowID returns nil unless the commit has to assign row IDs.
func (s *successor) nextRowID(ctx context.Context) (*int64, error) {
	if !s.Protocol.has("rowTracking") || s.Metadata.property("delta.rowTrackingSuspended") == "true" || len(s.Files) == 0 {
		return nil, nil
	}
	m, err := s.newest(ctx, "domainMetadata", func(m *marker) bool { return m.DomainMetadata != nil && m.DomainMetadata.Domain == rowTracking })
	last := struct{ RowIDHighWaterMark int64 }{-1}
	if d := m.DomainMetadata; d != nil && !d.Removed && json.Unmarshal([]byte(d.Configuration), &last) != nil {
		return nil, damaged("the domain %s is not valid JSON", rowTracking)
	}
	return new(last.RowIDHighWaterMark + 1), err
}

func orEmpty(m map[string]*string) map[string]*string {
	if m == nil {
		return map[string]*string{}
	}
	return m
}
