package delta

import (
	"slices"
	"strings"

	"fletch/format/internal/table"
)

// protocol says what readers and writers have to support.
type protocol struct {
	MinReaderVersion int32     `json:"minReaderVersion"`
	MinWriterVersion *int32    `json:"minWriterVersion"`
	ReaderFeatures   *[]string `json:"readerFeatures,omitzero"`
	WriterFeatures   *[]string `json:"writerFeatures,omitzero"`
}

// Features are listed without the suffix -preview.
var (
	// The columns that geospatial adds are refused when a job reads them.
	readerFeatures = []string{
		"columnMapping", "deletionVectors", "geospatial", "timestampNtz", "timestampWithoutTimezone", "typeWidening", "v2Checkpoint",
		"vacuumProtocolCheck", "variantShredding", "variantType",
	}
	// A table is refused if it uses constraints, invariants, or generated or identity columns, not if it only allows them. A change data feed
	// needs no files for commits that add and remove whole files.
	writerFeatures = []string{
		"allowColumnDefaults", "appendOnly", "changeDataFeed", "checkConstraints", "checkpointProtection", "clustering", "domainMetadata",
		"generatedColumns", "identityColumns", "inCommitTimestamp", "invariants", "rowTracking",
	}
	// With these, the latest commits may be elsewhere, even if the feature is declared only for writers.
	externalLogFeatures = []string{
		"catalogManaged", "catalogOwned", "coordinatedCommits", "managedCommit", "redirectReaderWriter", "redirectWriterOnly",
	}
)

func (p *protocol) check() error {
	const advice = "read a copy of the table without it"
	if p.MinReaderVersion < 1 || p.MinReaderVersion > 3 {
		return table.Errorf("it needs reader version %d of Delta Lake, and Fletch has versions 1 to 3: read a copy that has one of these", p.MinReaderVersion)
	}
	for i, feature := range slices.Concat(orZero(p.ReaderFeatures), orZero(p.WriterFeatures)) {
		switch name := strings.TrimSuffix(feature, "-preview"); {
		case slices.Contains(externalLogFeatures, name):
			return table.Errorf("it has the feature %q, so _delta_log may lack its latest commits: %s", feature, advice)
		case i < len(orZero(p.ReaderFeatures)) && !slices.Contains(readerFeatures, name):
			return table.Errorf("it needs the feature %.100q, which Fletch does not support: drop the feature, or %s", feature, advice)
		}
	}
	return nil
}

func (p *protocol) mapsColumns() bool {
	return p.MinReaderVersion == 2 || slices.Contains(orZero(p.ReaderFeatures), "columnMapping")
}

func (p *protocol) has(feature string) bool {
	return slices.ContainsFunc(orZero(p.WriterFeatures), func(f string) bool { return strings.TrimSuffix(f, "-preview") == feature })
}

func (p *protocol) checkWritable() error {
	if version := orZero(p.MinWriterVersion); version < 1 || version > 7 {
		return unwritable("needs writer version %d of Delta Lake", version)
	}
	for _, feature := range orZero(p.WriterFeatures) {
		if !slices.Contains(slices.Concat(readerFeatures, writerFeatures), strings.TrimSuffix(feature, "-preview")) {
			return unwritable("has the writer feature %.100q", feature)
		}
	}
	return nil
}

func unwritable(format string, args ...any) error {
	return table.Errorf("the table "+format+", which Fletch does not support: write to a table without it", args...)
}
