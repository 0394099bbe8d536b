package inspect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"fletch/format/textio"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// The formats of files. The package of each has its name, followed by "io".
const (
	Text    = "text"
	CSV     = "csv"
	JSON    = "json"
	Parquet = "parquet"
	Arrow   = "arrow"
	WARC    = "warc"
)

// The formats of tables. The package of each has its name.
const (
	Iceberg = "iceberg"
	Delta   = "delta"
)

// Checkpoint is the format of a checkpoint directory and of its pieces. No package reads it for jobs.
const Checkpoint = "checkpoint"

// Formats are those that jobs read.
var Formats = []string{Text, CSV, JSON, Parquet, Arrow, WARC, Iceberg, Delta}

var (
	titles = map[string]string{
		Text: "text", CSV: "CSV", JSON: "JSON", Parquet: "Parquet", Arrow: "Arrow", WARC: "WARC",
		Iceberg: "Iceberg", Delta: "Delta Lake", Checkpoint: "checkpoint",
	}
	suffixes = map[string]string{
		".log": Text, ".csv": CSV, ".tsv": CSV, ".tab": CSV, ".psv": CSV, ".json": JSON, ".jsonl": JSON, ".ndjson": JSON, ".geojson": JSON,
		".parquet": Parquet, ".arrow": Arrow, ".arrows": Arrow, ".feather": Arrow, ".warc": WARC, ".wet": WARC, ".wat": WARC,
	}
)

// headBytes is how much of a file's text decides its format and its options.
const headBytes = 1 << 20

// head is the beginning of a file's text.
type head struct {
	file   plan.FileRange
	text   []byte
	eof    bool  // the file ends with it
	stored int64 // the bytes of the file that hold it
}

func readHead(ctx context.Context, f plan.FileRange, n int) (h head, err error) {
	const maxRatio = 64 // of compression; without a limit, each of many small files would take the memory of a large one
	n = int(min(f.Size+1, int64(n/maxRatio))) * maxRatio
	h.file, f.Length = f, min(f.Size, int64(n)) // a store reads ahead to the end of the range
	h.text, h.stored, err = probe.With[textio.Option]().Head(ctx, f, n)
	h.eof = len(h.text) < n && f.DamagedAt != probe.Unended
	if len(h.text) > 0 && ctx.Err() == nil { // the reader reports damage if it gets there
		return h, nil
	}
	return h, err
}

// detectFormat sets the format. If that is one of text, it returns the head of the first file that is not blank.
func (in *Input) detectFormat(ctx context.Context) (head, error) {
	files := slices.DeleteFunc(slices.Clone(in.files), func(f plan.FileRange) bool { return f.Size == 0 })
	if len(files) == 0 {
		files = in.files
	}
	files = spread(files, sampleFiles)
	formats, err := listing.Each(files, sampleFiles, func(f plan.FileRange) (string, error) { return in.formatOf(ctx, f) })
	if err != nil {
		return head{}, err
	}
	first := max(slices.IndexFunc(formats, func(format string) bool { return format != "" }), 0)
	in.Format = formats[first]
	for i, other := range formats {
		if other != in.Format && other != "" {
			return head{}, fmt.Errorf("input %s has files of several formats, such as %s (%s) and %s (%s): name those of one format with a glob in quotes, "+
				"or give --format", in.Pattern, files[first].Path, titles[in.Format], files[i].Path, titles[other])
		}
	}
	if in.Format == Parquet || in.Format == Arrow {
		return head{}, nil
	}
	h, err := readHead(ctx, files[first], headBytes)
	named := in.namedFormat(h.file.Path)
	if in.Format = cmp.Or(in.Format, named, Text); in.Format == Text && named == "" && isTable(h) {
		in.Format = CSV
		in.note("The input was taken for CSV, because its lines have equally many fields. To read whole lines, give --format text.")
	}
	return h, err
}

// namedFormat returns the format that the flags or the name of a file imply, if they do.
func (in *Input) namedFormat(name string) string {
	switch c := in.config; {
	case c.Format != "":
		return c.Format
	case c.impliesCSV():
		return CSV
	case c.RecordsAt != nil:
		return JSON
	case in.piped && name != "":
		name = in.Pattern
	}
	return suffixes[suffixOf(name)]
}

// formatOf returns the format of a file, or nothing if it is blank. CSV without a name that says so is text.
func (in *Input) formatOf(ctx context.Context, f plan.FileRange) (string, error) {
	given, named := in.namedFormat(""), in.namedFormat(f.Path)
	if given == "" && suffixOf(f.Path) == ".pb" {
		return "", fmt.Errorf("input %s has Protocol Buffers files, which this command can't show, because they don't "+
			"describe their fields: read them in a job, with protoio.Read and their message type", in.Pattern)
	}
	if given == Parquet || given == Arrow {
		return given, nil
	}
	magic, err := readMagic(ctx, f)
	switch {
	case err != nil:
		return "", err
	case given != "":
	case bytes.HasPrefix(magic, []byte("PAR")) && content.NotText(magic) != "":
		return Parquet, nil
	case bytes.HasPrefix(magic, []byte("ARROW1\x00")), bytes.HasPrefix(magic, []byte("\xff\xff\xff\xff")):
		return Arrow, nil
	case named == Parquet || named == Arrow: // its reader says what is wrong
		return named, nil
	}
	h, err := readHead(ctx, f, 2*content.HeadBytes)
	switch {
	case err != nil || h.eof && len(bytes.TrimSpace(h.text)) == 0:
		return "", err
	case given == "" && bytes.HasPrefix(h.text, []byte(content.WARC)):
		return WARC, nil
	case given == "" && named != CSV && h.isJSON():
		return JSON, nil
	}
	return cmp.Or(named, Text), nil
}

func readMagic(ctx context.Context, f plan.FileRange) ([]byte, error) {
	f.Length = min(f.Size, 128)
	opened, err := provider.OpenRange(ctx, f)
	if err != nil {
		return nil, err
	}
	magic, err := io.ReadAll(io.NewSectionReader(opened, 0, f.Length))
	return magic, errors.Join(err, opened.Close())
}

// suffixOf returns the suffix of a file's name in lower case, without that of its compression.
func suffixOf(name string) string {
	if strings.HasPrefix(name, "http://") || strings.HasPrefix(name, "https://") {
		name, _, _ = strings.Cut(name, "?")
	}
	if content.NamedCompressed(name) {
		name = strings.TrimSuffix(name, path.Ext(name))
	}
	return strings.ToLower(path.Ext(name))
}
