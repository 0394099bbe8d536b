package tablecheck

import (
	"context"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/plan/where"
)

const deltaDir = "_delta_log/"

// delta follows PROTOCOL.md of github.com/delta-io/delta. The proof is a replay of all commits from version 0.
var delta = &format{
	name: "a Delta Lake table", pkg: "delta", dir: deltaDir, prefix: "0",
	marks: func(name string) bool {
		_, _, ok := deltaVersion(name)
		return ok
	},
	holds:  func(k kind) bool { return k.columnar },
	likely: func(_ kind, p place) bool { return !p.bucket || p.partitions || p.data || p.random },
	read:   readDelta,
}

// deltaVersion divides the name of a file in the log, such as 00000000000000000007.json.
func deltaVersion(name string) (version uint64, ending string, ok bool) {
	number, ending, _ := strings.Cut(name, ".")
	version, err := strconv.ParseUint(number, 10, 63)
	return version, ending, err == nil && len(number) == 20
}

func readDelta(ctx context.Context, tree Tree, root string) (snapshot, error) {
	files, err := listAll(ctx, tree, root+deltaDir)
	if err != nil {
		return nil, err
	}
	commits, latest := map[uint64]File{}, uint64(0)
	for _, f := range files {
		version, ending, ok := deltaVersion(path.Base(f.Name))
		if ok && ending == "json" {
			commits[version] = f
		}
		if ok && (ending == "json" || strings.HasPrefix(ending, "checkpoint.")) {
			latest = max(latest, version)
		}
	}
	var log []File
	for version := range latest + 1 {
		f, ok := commits[version]
		if !ok {
			return nil, unprovenf("its log lacks version %d", version)
		}
		log = append(log, f)
	}
	state := deltaState{live: snapshot{}}
	if err := replay(ctx, tree, log, state.apply); err != nil {
		return nil, err
	}
	return state.live, state.check()
}

// deltaAction is a line of a commit.
type deltaAction struct {
	Add      *deltaFile     `json:"add"`
	Remove   *deltaFile     `json:"remove"`
	Protocol *deltaProtocol `json:"protocol"`
	Metadata *deltaMetadata `json:"metaData"`
}

type deltaFile struct {
	Path           string            `json:"path"` // a URI, usually relative to the root
	Size           int64             `json:"size"`
	Partition      map[string]string `json:"partitionValues"`
	DeletionVector *struct{}         `json:"deletionVector"`
}

type deltaProtocol struct {
	ReaderVersion  int      `json:"minReaderVersion"`
	ReaderFeatures []string `json:"readerFeatures"`
}

type deltaMetadata struct {
	Schema string `json:"schemaString"`
}

// maxReaderVersion is the version of the protocol from which on a table lists its features.
const maxReaderVersion = 3

// knownFeatures don't change what a live file means, or are checked where they do.
var knownFeatures = []string{
	"columnMapping", "deletionVectors", "timestampNtz", "typeWidening", "v2Checkpoint", "vacuumProtocolCheck", "variantShredding", "variantType",
}

// deltaState is a table after some commits.
type deltaState struct {
	live     snapshot
	protocol *deltaProtocol
	metadata *deltaMetadata
}

// apply applies a commit. Its actions have no order, and one that changes a deletion vector removes and adds the same path. So additions come last.
func (s *deltaState) apply(commit []byte) error {
	added := snapshot{}
	err := decodeLines(commit, func(a *deltaAction) int {
		switch {
		case a.Add != nil:
			added[a.Add.name()] = liveFile{size: a.Add.Size, flaw: a.Add.flaw()}
		case a.Remove != nil:
			delete(s.live, a.Remove.name())
		case a.Protocol != nil:
			s.protocol = a.Protocol
		case a.Metadata != nil:
			s.metadata = a.Metadata
		}
		return len(s.live) + len(added)
	})
	maps.Copy(s.live, added)
	return err
}

func (f *deltaFile) name() string { return path.Clean(where.Unescape(f.Path)) }

func (f *deltaFile) flaw() string {
	if f.DeletionVector != nil {
		return "has deleted rows, which a deletion vector lists"
	}
	named := map[string]bool{}
	for dir := range strings.SplitSeq(path.Dir(f.name()), "/") {
		if column, _, ok := where.Directory(dir); ok {
			named[column] = true
		}
	}
	for column := range f.Partition {
		if !named[column] {
			return "has partition values that are only in the log"
		}
	}
	return ""
}

// check returns an error if the live files don't give the table's rows.
func (s *deltaState) check() error {
	if s.protocol == nil || s.metadata == nil {
		return unprovenf("its log lacks the protocol or the schema")
	}
	if v := s.protocol.ReaderVersion; v > maxReaderVersion {
		return unprovenf("it needs a reader of version %d", v)
	}
	for _, feature := range s.protocol.ReaderFeatures {
		if !slices.Contains(knownFeatures, strings.TrimSuffix(feature, "-preview")) {
			return unprovenf("it needs a reader with the feature %.100q", feature)
		}
	}
	schema, err := parseSchema([]byte(s.metadata.Schema))
	if err != nil {
		return unprovenf("its schema can't be read: %w", err)
	}
	for _, f := range schema.fields() {
		if stored := f.Metadata.PhysicalName; stored != "" && stored != f.Name {
			return unprovenf("its column %.100q is named %.100q in the files", f.Name, stored)
		}
	}
	for name := range s.live {
		if strings.HasPrefix(name, "/") || strings.HasPrefix(name, "../") || strings.Contains(name, ":/") {
			return unprovenf("its log names files outside of its directory, as that of a shallow clone does")
		}
	}
	return nil
}
