package delta

import (
	"slices"
	"strings"

	"fletch/format/internal/table"
)

// protocol says what a reader has to support.
type protocol struct {
	MinReaderVersion               int64
	ReaderFeatures, WriterFeatures []string
}

// Features are listed without the suffix -preview.
var (
	// The columns that geospatial adds are refused when a job reads them.
	readerFeatures = []string{
		"columnMapping", "deletionVectors", "geospatial", "timestampNtz", "timestampWithoutTimezone", "typeWidening", "v2Checkpoint",
		"vacuumProtocolCheck", "variantShredding", "variantType",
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
	for i, feature := range slices.Concat(p.ReaderFeatures, p.WriterFeatures) {
		switch name := strings.TrimSuffix(feature, "-preview"); {
		case slices.Contains(externalLogFeatures, name):
			return table.Errorf("it has the feature %q, so _delta_log may lack its latest commits: %s", feature, advice)
		case i < len(p.ReaderFeatures) && !slices.Contains(readerFeatures, name):
			return table.Errorf("it needs the feature %.100q, which Fletch does not support: drop the feature, or %s", feature, advice)
		}
	}
	return nil
}

func (p *protocol) mapsColumns() bool {
	return p.MinReaderVersion == 2 || slices.Contains(p.ReaderFeatures, "columnMapping")
}
