package delta

import (
	"bytes"
	"encoding/json"
	"net/url"
	"path"
	"regexp"
	"strings"

	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

// action is a line of a commit. The types of its fields also read checkpoints. The decoders of JSON and Parquet both ignore the case of names.
type action struct {
	header
	Add, Remove *fileAction
	CommitInfo  *commitInfo
}

// header has the actions that describe the table as a whole.
type header struct {
	Protocol *protocol
	Metadata *metadata
}

type metadata struct {
	ID               string             `json:"id"`
	Name             *string            `json:"name,omitzero"`
	Description      *string            `json:"description,omitzero"`
	Format           fileFormat         `json:"format"`
	SchemaString     string             `json:"schemaString"`
	PartitionColumns []string           `json:"partitionColumns"`
	Configuration    map[string]*string `json:"configuration"`
	CreatedTime      *int64             `json:"createdTime,omitzero"`
}

// property returns a setting of the table, in lower case.
func (m *metadata) property(name string) string {
	return strings.ToLower(orZero(m.Configuration[name]))
}

type fileFormat struct {
	Provider string             `json:"provider"`
	Options  map[string]*string `json:"options"`
}

// fileAction adds or removes a data file.
type fileAction struct {
	Path                               string
	Size                               int64
	PartitionValues                    map[string]*string
	Stats                              *string
	Tags                               ownTags
	DeletionVector                     *vector
	BaseRowID, DefaultRowCommitVersion *int64
	DataChange                         *bool `fletch:"-"`
}

func (a *fileAction) changesData() bool { return a.DataChange == nil || *a.DataChange }

// ownTags has a file's tags, at least if Fletch has written any.
type ownTags map[string]*string

// UnmarshalJSON skips the tags of other writers, which would slow down planning.
func (t *ownTags) UnmarshalJSON(text []byte) error {
	if !bytes.Contains(text, []byte(timeTag)) {
		return nil
	}
	return json.Unmarshal(text, (*map[string]*string)(t))
}

type commitInfo struct {
	InCommitTimestamp   int64             `json:"inCommitTimestamp,omitzero"`
	Timestamp           int64             `json:"timestamp"` // in milliseconds; zero if unknown
	Operation           string            `json:"operation"`
	OperationParameters map[string]string `json:"operationParameters"`
	OperationMetrics    map[string]string `json:"operationMetrics,omitzero"`
	IsBlindAppend       bool              `json:"isBlindAppend"`
	EngineInfo          string            `json:"engineInfo"`
	TxnID               string            `json:"txnId,omitzero"`
	FletchSink          string            `json:"fletchSink,omitzero"` // tablesink.Commit.Sink
}

// UnmarshalJSON ignores values of other types, because a writer may put any JSON here.
func (c *commitInfo) UnmarshalJSON(text []byte) error {
	type plain commitInfo
	_ = json.Unmarshal(text, (*plain)(c)) //nolint:errcheck // the caller has checked the syntax
	return nil
}

func (c *commitInfo) isOwnOverwrite() bool {
	return c.EngineInfo == engineName && c.OperationParameters["mode"] == overwrite
}

func (c *commitInfo) isRedo() bool {
	return c.OperationParameters[repairParameter] == string(plan.Redo)
}

var (
	absoluteURI = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*:/`)
	bucketURL   = regexp.MustCompile(`^[^/]+://[^/]*`)
)

// locate resolves a URI of the log against a directory. The result shares no memory with the URI, which may be a view of a large batch.
func locate(dir, uri string) (string, error) {
	name, err := url.PathUnescape(uri)
	switch {
	case err != nil || name == "":
		return "", damaged("the path %.200q is not a URI", uri)
	case strings.Contains(uri, ":/") && absoluteURI.MatchString(uri):
		return strings.Clone(name), nil
	case name[0] == '/':
		return bucketURL.FindString(dir) + strings.Clone(name), nil
	}
	return dir + "/" + path.Clean(name), nil
}

func damaged(format string, args ...any) error {
	return table.Errorf(format+": the log is damaged; restore it, or read an earlier version", args...)
}

// orZero returns the value of an optional field.
func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
