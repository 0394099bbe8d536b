package tablecheck

import (
	"context"
	"path"
	"strings"
)

// format is a way to keep a table in a directory.
type format struct {
	name string // with its article
	pkg  string // that reads such tables, below fletch/format; empty if there is none
	dir  string // of the metadata, relative to the table's root
	// prefix is what the names of some files in dir begin with. It keeps the first listing short.
	prefix string
	// marks reports whether the name of a file in dir is one that the format gives.
	marks func(name string) bool
	// confirms decides by some files that marks has accepted. It is nil if the name of dir leaves no doubt.
	confirms func(ctx context.Context, tree Tree, marked []File) (bool, error)
	// holds reports whether files of a kind may hold a table's rows.
	holds func(kind) bool
	// likely reports whether such files at this place make a table likely enough for a request to a store.
	likely func(kind, place) bool
	// shares says that the format writes only to its root and to partitions there, and leaves other directories alone. The other formats may
	// write anywhere below their root, and their maintenance removes files that they do not know.
	shares bool
	// read returns the live files of a table.
	read func(ctx context.Context, tree Tree, root string) (snapshot, error)
}

// formats are in the order of their authority. Delta Lake can also publish a table as Iceberg, and can take over Spark's output.
var formats = []*format{hudi, delta, iceberg, spark}

// hudi is always refused, because its timeline is in Avro, and log files may change the rows of a Parquet file.
var hudi = &format{
	name: "a Hudi table", dir: ".hoodie/", prefix: "hoodie.properties",
	marks:  func(name string) bool { return strings.HasPrefix(name, "hoodie.properties") },
	holds:  func(k kind) bool { return k.columnar },
	likely: func(k kind, p place) bool { return !p.bucket || p.partitions || k.instant },
	read: func(context.Context, Tree, string) (snapshot, error) {
		return nil, unprovenf("it keeps earlier versions of its files, and Fletch does not read the timeline that says which are current")
	},
}

// kind is what the name of a file and its reader say about it.
type kind struct {
	columnar bool
	part     bool // it is named as Spark names its files
	instant  bool // it is named as Hudi names its files: ID_TOKEN_INSTANT.parquet
}

func kindOf(in *Input, name string) kind {
	name = path.Base(name)
	return kind{columnar: in.Columnar || isColumnar(name), part: strings.HasPrefix(name, "part-"), instant: strings.Count(name, "_") >= 2}
}

func isColumnar(name string) bool {
	ext := path.Ext(name)
	return ext == ".parquet" || ext == ".orc" || ext == ".avro"
}

// isMarked is marks for a whole name. It also accepts the checksum .x.crc that Hadoop keeps beside x, because these come first in a listing.
func (f *format) isMarked(name string) bool {
	return f.marks(strings.TrimSuffix(strings.TrimPrefix(path.Base(name), "."), ".crc"))
}

// MetadataDir returns the directory that may hold a table's metadata, if the name of a file or directory is in one. It lets the listing of a
// store answer Input.Has. A directory stands for files that the listing may not have seen.
func MetadataDir(name string) (dir string, ok bool) {
	for _, f := range formats {
		i := strings.LastIndex(name, f.dir)
		if i > 0 && name[i-1] == '/' && (f.confirms == nil || f.isMarked(name) || strings.HasSuffix(name, "/")) {
			return name[:i+len(f.dir)], true
		}
	}
	return "", false
}
