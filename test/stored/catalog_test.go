package stored

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"strings"
	"sync"
)

// catalog is an Iceberg REST catalog with one table, whose metadata is a file of the working directory. It does not
// check the requirements of commits, because only one job runs at a time.
type catalog struct{ mu sync.Mutex }

const catalogFile = "catalog.json"

type tableMetadata struct {
	FormatVersion   int               `json:"format-version"`
	UUID            string            `json:"table-uuid"`
	Location        string            `json:"location"`
	Properties      map[string]string `json:"properties"`
	Schemas         []json.RawMessage `json:"schemas"`
	CurrentSchema   int               `json:"current-schema-id"`
	Specs           []json.RawMessage `json:"partition-specs"`
	DefaultSpec     int               `json:"default-spec-id"`
	Snapshots       []json.RawMessage `json:"snapshots,omitempty"`
	CurrentSnapshot int64             `json:"current-snapshot-id,omitempty"`
	LastSequence    int               `json:"last-sequence-number"`
}

// tableRequest creates the table, or updates it.
type tableRequest struct {
	Schema  json.RawMessage
	Spec    json.RawMessage `json:"partition-spec"`
	Updates []struct {
		Action     string
		Snapshot   json.RawMessage
		SnapshotID int64             `json:"snapshot-id"`
		Properties map[string]string `json:"updates"`
	}
}

func (c *catalog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.URL.Path == "/v1/config" {
		fmt.Fprint(w, `{"defaults": {}}`)
		return
	}
	if r.URL.Path == "/v1/namespaces" {
		return // every namespace exists
	}
	if r.Method == http.MethodPost {
		if err := changeTable(r); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
	}
	switch text, err := os.ReadFile(catalogFile); {
	case errors.Is(err, fs.ErrNotExist):
		w.WriteHeader(http.StatusNotFound)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		fmt.Fprintf(w, `{"metadata": %s}`, text)
	}
}

func changeTable(r *http.Request) error {
	var request tableRequest
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return err
	}
	if strings.HasSuffix(r.URL.Path, "/tables") {
		return writeJSON(catalogFile, tableMetadata{
			FormatVersion: 2,
			UUID:          "6f1e2d3c-4b5a-4978-8695-a4b3c2d1e0f9",
			Location:      bucketURL + "iceberg",
			Properties:    map[string]string{},
			Schemas:       []json.RawMessage{request.Schema},
			Specs:         []json.RawMessage{request.Spec},
		})
	}
	text, err := os.ReadFile(catalogFile)
	if err != nil {
		return err
	}
	var table tableMetadata
	if err := json.Unmarshal(text, &table); err != nil {
		return err
	}
	for _, update := range request.Updates {
		switch update.Action {
		case "add-snapshot":
			table.Snapshots = append(table.Snapshots, update.Snapshot)
			table.LastSequence++
		case "set-snapshot-ref":
			table.CurrentSnapshot = update.SnapshotID
		case "set-properties":
			maps.Copy(table.Properties, update.Properties)
		default:
			return fmt.Errorf("the test's catalog lacks the action %s", update.Action)
		}
	}
	return writeJSON(catalogFile, table)
}
