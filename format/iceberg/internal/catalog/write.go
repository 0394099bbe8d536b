package catalog

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"fletch/fault"
	"fletch/storage/object/retry"
)

// Identifier is the protocol's TableIdentifier.
type Identifier struct {
	Namespace []string `json:"namespace"`
	Name      string   `json:"name"`
}

// Identifier returns that of the table.
func (t *Table) Identifier() Identifier {
	last := len(t.levels) - 1
	return Identifier{t.levels[:last], t.levels[last]}
}

// Create makes the namespace if that is missing, and sends a CreateTableRequest. It succeeds if the table exists already.
func (t *Table) Create(ctx context.Context, request []byte) error {
	namespace, err := json.Marshal(map[string][]string{"namespace": t.Identifier().Namespace})
	if err != nil {
		return err
	}
	up := func(route string) string { return route[:strings.LastIndexByte(route, '/')] }
	return t.do(ctx, func(ctx context.Context, e *exchange) error {
		post := func(route string, body []byte) error {
			if _, err := e.call(ctx, route, body, maxTableBytes, "check that you may create the table and its namespace"); statusOf(err) != http.StatusConflict {
				return err
			}
			return nil
		}
		tables := up(e.route)
		if _, err := e.call(ctx, up(tables), nil, maxOtherBytes, ""); statusOf(err) == http.StatusNotFound {
			if err := post(up(up(tables)), namespace); err != nil {
				return err
			}
		}
		return post(tables, request)
	})
}

// Commit sends a CommitTableRequest, and returns false if a requirement has failed. It does not repeat a request that may have taken effect.
// An error is permanent only if the catalog has refused the request.
func (t *Table) Commit(ctx context.Context, request []byte) (won bool, _ error) {
	var answer error
	if err := t.do(ctx, func(ctx context.Context, e *exchange) error {
		_, answer = e.call(ctx, e.route, request, maxTableBytes, "check that you may write to the table")
		if statusOf(answer) == http.StatusTooManyRequests {
			return answer
		}
		return nil
	}); err != nil {
		return false, err
	}
	switch status := statusOf(answer); {
	case answer == nil || status == http.StatusConflict:
		return answer == nil, nil
	case status/100 != 4 || retry.IsTransientStatus(status):
		answer = fault.WithClass(fault.Retryable, answer)
	}
	return false, fmt.Errorf("commit to the catalog %s: %w", t.base, answer)
}
