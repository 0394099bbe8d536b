package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/object/transport"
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

// NewTable is the protocol's CreateTableRequest. Create sets Name and Location.
type NewTable struct {
	Name       string            `json:"name"`
	Location   string            `json:"location,omitzero"`
	Schema     json.RawMessage   `json:"schema"`
	Spec       json.RawMessage   `json:"partition-spec"`
	Staged     bool              `json:"stage-create"`
	Properties map[string]string `json:"properties"`
}

// Create makes the table, and its namespace if that is missing. It succeeds if the table exists already.
func (t *Table) Create(ctx context.Context, table NewTable) error {
	table.Name = t.Identifier().Name
	return t.do(ctx, func(ctx context.Context, e *exchange) error {
		tables := parent(e.route)
		if _, err := e.namespaceLocation(ctx); statusOf(err) == http.StatusNotFound {
			namespace := map[string][]string{"namespace": t.Identifier().Namespace}
			if err := create(ctx, e, parent(parent(tables)), namespace); err != nil {
				return err
			}
		}
		// Most catalogs choose the location, and some refuse any other. Glue refuses a request without one.
		refusal := create(ctx, e, tables, table)
		if statusOf(refusal) != http.StatusBadRequest {
			return refusal
		}
		dir, err := e.namespaceLocation(ctx)
		if dir == "" {
			return errors.Join(err, fmt.Errorf("%w; if the catalog needs a location, as Glue does, give the namespace %s one",
				refusal, strings.Join(t.Identifier().Namespace, ".")))
		}
		located := table
		located.Location = dir + "/" + table.Name
		return create(ctx, e, tables, located)
	})
}

func parent(route string) string { return route[:strings.LastIndexByte(route, '/')] }

// create posts a new table or namespace. It succeeds if that exists already.
func create[T any](ctx context.Context, e *exchange, route string, request T) error {
	body, err := json.Marshal(request)
	if err == nil {
		_, err = e.call(ctx, route, body, maxTableBytes, "check that you may create the table and its namespace")
	}
	if statusOf(err) == http.StatusConflict {
		return nil
	}
	return err
}

// namespaceLocation returns the directory of the namespace's tables, or "" if it has none.
func (e *exchange) namespaceLocation(ctx context.Context) (string, error) {
	body, err := e.call(ctx, parent(parent(e.route)), nil, maxOtherBytes, "check that you may read the namespace")
	var answer struct{ Properties properties }
	if err != nil || json.Unmarshal(body, &answer) != nil {
		return "", err
	}
	return strings.TrimRight(cmp.Or(answer.Properties["location"], answer.Properties["locationUri"]), "/"), nil
}

// Commit sends a CommitTableRequest, and returns false if a requirement has failed. It does not repeat a request that may have taken effect.
// An error is permanent only if the catalog has refused the request.
func (t *Table) Commit(ctx context.Context, request []byte) (won bool, _ error) {
	var answer error
	if err := t.do(ctx, func(ctx context.Context, e *exchange) error {
		_, answer = e.call(ctx, e.route, request, maxTableBytes, "check that you may write to the table")
		if status := statusOf(answer); status == http.StatusTooManyRequests || e.reused && isUnauthorized(status) {
			return answer
		}
		return nil
	}); err != nil {
		return false, err
	}
	switch status := statusOf(answer); {
	case answer == nil || status == http.StatusConflict:
		return answer == nil, nil
	case status/100 != 4 || transport.IsTransientStatus(status):
		answer = fault.WithClass(fault.Retryable, answer)
	}
	return false, fmt.Errorf("commit to the catalog %s: %w", t.base, answer)
}
