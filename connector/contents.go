package connector

import (
	"context"

	"fletch/internal/base/plan"
)

// Contents says whether a sink's destination has committed records, whoever wrote them.
type Contents = plan.Contents

// The contents of a destination.
const (
	UnknownContents = plan.UnknownContents // the sink can't tell, or not quickly
	NoRecords       = plan.NoRecords
	SomeRecords     = plan.SomeRecords
	ReplacedRecords = plan.ReplacedRecords // the values are of a destination that was replaced since the last CommitWith
)

// audit returns the value of a key and the destination's contents. Another job may commit between the calls. In this
// order, that looks neither like records without a value, nor like a value without records.
func (s *Sink[T, R]) audit(ctx context.Context, key string) ([]byte, plan.Audit, error) {
	contents, err := s.Contents(ctx)
	if err != nil {
		return nil, plan.Audit{}, err
	}
	value, err := s.Load(ctx, key)
	if err != nil {
		return nil, plan.Audit{}, err
	}
	if contents == NoRecords && len(value) > 0 {
		contents, err = s.Contents(ctx)
	}
	return value, plan.Audit{Contents: contents}, err
}
