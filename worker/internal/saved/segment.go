package saved

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"iter"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
)

const (
	formatVersion = 1
	namePrefix    = "saved"
	nameSuffix    = ".arrow"
	// topLevel is the level of segments that are never merged. Each level costs a reader one listing.
	topLevel = 7
)

// segment is a file of results. All but its size is in its name.
type segment struct {
	level       int
	first, last uint64 // the smallest and the largest prefix of its keys
	types       uint64 // see typesOf
	id          uint64 // the second of its newest row, and 32 random bits, so that equal content gets another name
	sum         uint32 // CRC32C
	bytes       int
}

func levelPrefix(level int) string { return fmt.Sprintf("%s%d-%d-", namePrefix, formatVersion, level) }

func (p segment) name() string {
	return fmt.Sprintf("%s%016x-%016x-%016x-%016x-%08x%s", levelPrefix(p.level), p.first, p.last, p.types, p.id, p.sum, nameSuffix)
}

// parseName returns the version of a file's format, or 0 for a foreign file. The segment is set only for formatVersion.
func parseName(name string) (p segment, version uint64) {
	rest, begins := strings.CutPrefix(name, namePrefix)
	rest, ends := strings.CutSuffix(rest, nameSuffix)
	parts := strings.Split(rest, "-")
	var n [7]uint64
	if !begins || !ends || len(parts) < len(n) {
		return segment{}, 0
	}
	for i := range n {
		n[i], _ = strconv.ParseUint(parts[i], 16, 64) //nolint:errcheck // the name is compared below
	}
	p = segment{level: int(n[1]), first: n[2], last: n[3], types: n[4], id: n[5], sum: uint32(n[6])}
	if n[0] <= formatVersion && (n[1] > topLevel || p.name() != name) {
		return segment{}, 0
	}
	return p, n[0]
}

// list yields the wanted segments whose names begin with prefix. A segment that this job could not read is an error, even if it is not wanted.
func (s *Store) list(ctx context.Context, prefix string, wanted func(segment) bool) iter.Seq2[segment, error] {
	return func(yield func(segment, error) bool) {
		for file, err := range s.folder.List(ctx, prefix, func(name string) bool {
			p, version := parseName(name)
			return version > formatVersion || version == formatVersion && (p.types != s.types || wanted(p))
		}) {
			p, version := parseName(file.Name)
			p.bytes = int(file.Size)
			switch {
			case err != nil:
			case version > formatVersion:
				err = fault.Permanentf("%s/%s was saved by a later version of Fletch: upgrade the job, or raise Version", s.folder, file.Name)
			case p.types != s.types:
				err = fault.Permanentf("%s/%s has other types of requests or results than this job: raise Version, or delete the directory", s.folder, file.Name)
			}
			if !yield(p, err) || err != nil {
				return
			}
		}
	}
}

// typesOf returns a hash of a schema's names and types. It stands in for the schema in a segment, which is never parsed.
func typesOf(schema *arrow.Schema) uint64 {
	h := fnv.New64a()
	describe(h, schema.Fields())
	return h.Sum64()
}

func describe(w io.Writer, fields []arrow.Field) {
	for _, f := range fields {
		fmt.Fprintf(w, "%d:%s %t ", len(f.Name), f.Name, f.Nullable)
		if list, ok := f.Type.(*arrow.FixedSizeListType); ok {
			fmt.Fprint(w, list.Len())
		}
		if nested, ok := f.Type.(arrow.NestedType); ok {
			fmt.Fprint(w, nested.Name(), "<")
			describe(w, nested.Fields())
			fmt.Fprint(w, ">")
		} else {
			fmt.Fprint(w, f.Type)
		}
		fmt.Fprint(w, ";")
	}
}
