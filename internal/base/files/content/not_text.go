package content

import "bytes"

const picture = "a picture: read it as a whole with fileio.Read"

// binaryFormats lists formats that are not text, with the beginning of their files. If binary is set, a text may begin with
// the same letters. A control character must then follow soon.
var binaryFormats = []struct {
	magic  string
	offset int
	binary bool
	is     string // what the file is, and what to do about it
}{
	{magic: "PK\x03\x04", is: "a zip archive (as .xlsx and .ods files are): read its members with fileio.Read and the option fileio.Members(), unpack it, or export a workbook as CSV"},
	{magic: "PK\x05\x06", is: "an empty zip archive"},
	{magic: "PK\x07\x08", is: "a zip archive in several parts: unpack it"},
	{magic: "ustar", offset: 257, binary: true, is: "a tar archive: read its members with fileio.Read and the option fileio.Members(), or unpack it (tar -xf)"},
	{magic: "PAR1", binary: true, is: "a Parquet file: read it with parquetio.Read"},
	{magic: "PARE", binary: true, is: "an encrypted Parquet file, which Fletch can't read: write it without encryption"},
	{magic: "ARROW1\x00", is: "an Arrow (Feather) file: read it with arrowio.Read"},
	{magic: "SQLite format 3\x00", is: "an SQLite database: export its tables as CSV (sqlite3 -csv -header FILE 'select * from TABLE')"},
	{magic: "ORC", binary: true, is: "an ORC file, which text and CSV sources can't read: export it as CSV with Spark or pandas"},
	{magic: "Obj\x01", is: "an Avro file, which text and CSV sources can't read: export it as CSV with Spark"},
	{magic: "SEQ\x06", is: "a Hadoop sequence file: convert it to text with hadoop fs -text"},
	{magic: "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", is: "an old Microsoft Office file (as .xls files are): export it as CSV"},
	{magic: "%PDF-", is: "a PDF document: read it as a whole with fileio.Read, or convert it to text with pdftotext"},
	{magic: "7z\xbc\xaf\x27\x1c", is: "a 7z archive: unpack it (7z x)"},
	{magic: "Rar!\x1a\x07", is: "a RAR archive: unpack it"},
	{magic: "\x04\x22\x4d\x18", is: "compressed with lz4, which Fletch can't read: decompress it (lz4 -d), or compress it with zstd"},
	{magic: "\xff\x06\x00\x00sNaPpY", is: "compressed with snappy, which Fletch can't read: compress it with zstd"},
	{magic: "\x89LZO\x00", is: "compressed with lzop, which Fletch can't read: decompress it (lzop -d), or compress it with zstd"},
	{magic: "LZIP", binary: true, is: "compressed with lzip, which Fletch can't read: decompress it (lzip -d), or compress it with zstd"},
	{magic: "\x1f\x9d", is: "compressed with compress, which Fletch can't read: decompress it (gunzip), or compress it with zstd"},
	{magic: "\x89HDF\r\n\x1a\n", is: "an HDF5 file: export it with h5dump or pandas"},
	{magic: "\x89PNG\r\n\x1a\n", is: picture},
	{magic: "\xff\xd8\xff", is: picture},
	{magic: "\x7fELF", is: "a program: read it as a whole with fileio.Read"},
}

// binaryWithin is the number of bytes after the magic number of a binary format within which a control character must
// follow.
const binaryWithin = 64

// NotText describes the format of a file that begins with head, and what to do about it, if the file is known not to be
// text. Otherwise it returns an empty string.
func NotText(head []byte) string {
	for _, f := range binaryFormats {
		if len(head) < f.offset || !bytes.HasPrefix(head[f.offset:], []byte(f.magic)) {
			continue
		}
		if rest := head[f.offset+len(f.magic):]; !f.binary || hasControl(rest[:min(len(rest), binaryWithin)]) {
			return f.is
		}
	}
	return ""
}

func hasControl(text []byte) bool {
	return bytes.ContainsFunc(text, func(r rune) bool { return r < ' ' && !isSpace(r) })
}
