package delta

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"fletch/format/internal/table"
)

// record is an action with all that a writer has to preserve. Readers decode only an action, which is faster.
type record struct {
	CommitInfo     *commitInfo     `json:"commitInfo,omitzero" fletch:"-"`
	Protocol       *protocol       `json:"protocol,omitzero"`
	Metadata       *metadata       `json:"metaData,omitzero"`
	Txn            *transaction    `json:"txn,omitzero"`
	DomainMetadata *domainMetadata `json:"domainMetadata,omitzero"`
	Add            *addRecord      `json:"add,omitzero"`
	Remove         *removeRecord   `json:"remove,omitzero"`
}

type transaction struct {
	AppID       string `json:"appId"`
	Version     int64  `json:"version"`
	LastUpdated *int64 `json:"lastUpdated,omitzero"`
}

type domainMetadata struct {
	Domain        string `json:"domain"`
	Configuration string `json:"configuration"`
	Removed       bool   `json:"removed"`
}

type addRecord struct {
	Path                    string             `json:"path"`
	PartitionValues         map[string]*string `json:"partitionValues"`
	Size                    int64              `json:"size"`
	ModificationTime        int64              `json:"modificationTime"`
	DataChange              bool               `json:"dataChange"`
	Stats                   *string            `json:"stats,omitzero"`
	Tags                    map[string]*string `json:"tags,omitzero"`
	DeletionVector          *vector            `json:"deletionVector,omitzero"`
	BaseRowID               *int64             `json:"baseRowId,omitzero"`
	DefaultRowCommitVersion *int64             `json:"defaultRowCommitVersion,omitzero"`
	ClusteringProvider      *string            `json:"clusteringProvider,omitzero"`
}

type removeRecord struct {
	Path                    string             `json:"path"`
	DeletionTimestamp       *int64             `json:"deletionTimestamp,omitzero"`
	DataChange              bool               `json:"dataChange"`
	ExtendedFileMetadata    *bool              `json:"extendedFileMetadata,omitzero"`
	PartitionValues         map[string]*string `json:"partitionValues,omitzero"`
	Size                    *int64             `json:"size,omitzero"`
	DeletionVector          *vector            `json:"deletionVector,omitzero"`
	BaseRowID               *int64             `json:"baseRowId,omitzero"`
	DefaultRowCommitVersion *int64             `json:"defaultRowCommitVersion,omitzero"`
}

// draft is a commit that is being made.
type draft struct {
	version int64
	text    bytes.Buffer
}

func (d *draft) add(r record) {
	json.NewEncoder(&d.text).Encode(r) //nolint:errcheck // a record has only strings, integers and booleans
}

// put returns false if the version exists.
func (d *draft) put(ctx context.Context, store table.Store) (bool, error) {
	log, err := store.Folder(ctx, store.Root+logDir)
	if err == nil && d.version == 0 {
		err = log.Make()
	}
	if err != nil {
		return false, err
	}
	return log.PutNew(ctx, commitName(d.version), d.text.Bytes())
}

func commitName(version int64) string { return fmt.Sprintf("%020d.json", version) }
