package tablesink

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/engine/exec"
	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

// received has the files of some receipts. The commit that follows a call of written need not read them again.
type received struct {
	token    string
	receipts []string
	files    []File
}

func (s *sink) written(ctx context.Context, id string, receipts []string) (all []plan.Written, _ error) {
	if len(receipts) == 0 {
		return nil, nil
	}
	st, err := s.load(ctx, id)
	if err != nil {
		return nil, err
	}
	files, err := st.readReceipts(ctx, receipts)
	if err != nil {
		return nil, err
	}
	s.received.Store(&received{st.Token, slices.Clone(receipts), files})
	replaced := st.replacedPartition()
	for _, f := range s.unspared(st, files) {
		all = append(all, plan.Written{Name: f.Name, Rows: f.Rows, Replaces: replaced(f)})
	}
	return all, nil
}

func (s *sink) sparing(partitions []string) *exec.Connector {
	next := *s
	next.spared = map[string]bool{}
	for _, name := range partitions {
		next.spared[name] = true
	}
	return next.steps()
}

func (s *sink) filesToCommit(ctx context.Context, st *staging, receipts []string) ([]File, error) {
	if r := s.received.Swap(nil); r != nil && r.token == st.Token && slices.Equal(r.receipts, receipts) {
		return s.unspared(st, r.files), nil
	}
	files, err := st.readReceipts(ctx, receipts)
	return s.unspared(st, files), err
}

func (s *sink) unspared(st *staging, files []File) []File {
	if st.Mode != ReplacePartitions || len(s.spared) == 0 {
		return files
	}
	replaced := st.replacedPartition()
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return s.spared[replaced(f)] })
}

// replacedPartition returns the function for plan.Written.Replaces. Ledgers store its texts, so they must not change,
// even if a column is renamed or widened.
func (st *staging) replacedPartition() func(File) string {
	if st.Mode != ReplacePartitions {
		return func(File) string { return "" }
	}
	var sources []Column
	for _, p := range st.Partitions {
		sources = append(sources, st.Source(p))
	}
	return func(f File) string {
		var fields []string
		for i, p := range st.Partitions {
			if p.Transform != Void {
				fields = append(fields, p.text(sources[i], f.Partition[i]))
			}
		}
		return strings.Join(fields, "/")
	}
}

func (p Partition) text(source Column, v table.Value) string {
	name, kind := strings.TrimPrefix(source.Key, "\t"), source.Kind
	if p.Transform != Identity {
		name = p.Transform + "(" + name + ")"
		if !strings.HasPrefix(p.Transform, "truncate") {
			kind = table.Int32
		}
	}
	return name + "=" + valueText(kind, v)
}

func valueText(kind table.Kind, v table.Value) string {
	bits, _ := table.Integer(v)
	switch {
	case v == nil:
		return "null"
	case kind == table.String:
		return strconv.QuoteToASCII(string(v))
	case kind == table.Date:
		return time.Unix(0, 0).UTC().AddDate(0, 0, int(bits)).Format(time.DateOnly)
	case table.Int8 <= kind && kind <= table.Int64:
		return fmt.Sprint(bits)
	case kind == table.Float32 || kind == table.Float64:
		return fmt.Sprint(table.FloatOf(v))
	}
	return fmt.Sprintf("0x%x", v)
}
