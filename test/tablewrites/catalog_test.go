package tablewrites

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
)

type jsonObject = map[string]any

// catalog is a REST catalog with one table.
type catalog struct {
	lake         *lake
	hasNamespace atomic.Bool
	refuses      atomic.Bool // all requests
	hidesHistory bool        // as Nessie does

	mu   sync.Mutex
	meta jsonObject // nil until the table is created
}

var errRequirement, errForbidden = errors.New("a requirement has failed"), errors.New("forbidden")

func (c *catalog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Schema                jsonObject
		Spec                  jsonObject `json:"partition-spec"`
		Requirements, Updates []jsonObject
	}
	body := json.NewDecoder(r.Body)
	body.UseNumber()
	var err error
	switch {
	case c.refuses.Load():
		err = errForbidden
	case r.URL.Path == "/v1/config":
		fmt.Fprint(w, `{"defaults": {}}`)
		return
	case r.URL.Path == "/v1/namespaces":
		c.hasNamespace.Store(true)
		return
	case r.Method == http.MethodGet, !c.hasNamespace.Load():
	case body.Decode(&request) != nil:
		err = errors.ErrUnsupported
	case strings.HasSuffix(r.URL.Path, "/tables"):
		err = c.create(request.Schema, request.Spec)
	default:
		err = c.lake.committing(func() error { return c.commit(request.Requirements, request.Updates) })
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case errors.Is(err, errRequirement):
		w.WriteHeader(http.StatusConflict)
	case errors.Is(err, errForbidden):
		w.WriteHeader(http.StatusForbidden)
	case err != nil:
		w.WriteHeader(http.StatusBadGateway)
	case c.meta == nil:
		w.WriteHeader(http.StatusNotFound)
	default:
		fmt.Fprintf(w, `{"metadata": %s}`, must(json.Marshal(c.shownLocked())))
	}
}

func (c *catalog) shownLocked() jsonObject {
	shown, all := maps.Clone(c.meta), c.meta["snapshots"].([]any)
	if c.hidesHistory && len(all) > 0 {
		last := maps.Clone(all[len(all)-1].(jsonObject))
		delete(last, "parent-snapshot-id")
		shown["snapshots"] = []any{last}
	}
	return shown
}

func (c *catalog) create(schema, spec jsonObject) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.meta != nil {
		return errRequirement
	}
	c.meta = jsonObject{
		"format-version": 2, "table-uuid": fmt.Sprint("table-", serial.Add(1)), "location": c.lake.root, "properties": jsonObject{}, "snapshots": []any{},
		"schemas": []any{schema}, "current-schema-id": 0, "partition-specs": []any{spec}, "default-spec-id": 0,
	}
	return nil
}

func (c *catalog) commit(requirements, updates []jsonObject) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range requirements {
		for field, in := range map[string]string{"uuid": "table-uuid", "snapshot-id": "current-snapshot-id", "current-schema-id": "current-schema-id", "default-spec-id": "default-spec-id"} {
			if want, ok := r[field]; ok && fmt.Sprint(want) != fmt.Sprint(c.meta[in]) {
				return errRequirement
			}
		}
	}
	for _, u := range updates {
		switch u["action"] {
		case "add-snapshot":
			c.meta["snapshots"], c.meta["last-sequence-number"] = append(c.meta["snapshots"].([]any), u["snapshot"]), u["snapshot"].(jsonObject)["sequence-number"]
			c.meta["last-updated-ms"] = u["snapshot"].(jsonObject)["timestamp-ms"]
		case "set-snapshot-ref":
			c.meta["current-snapshot-id"] = u["snapshot-id"]
		case "set-properties":
			maps.Copy(c.meta["properties"].(jsonObject), u["updates"].(jsonObject))
		}
	}
	return nil
}

func (c *catalog) edit(change func(meta jsonObject)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(c.meta)
}
