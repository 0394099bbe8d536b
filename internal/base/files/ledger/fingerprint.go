package ledger

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"path"
	"regexp"
	"strings"
	"sync"
)

// Fingerprint identifies the content of a file by its two ends. It is zero if it was not taken, or the file is empty.
type Fingerprint struct {
	// Head is a hash of the first bytes, after gunzip.
	Head string `json:"head,omitempty"`
	// Tail is a hash of the last bytes as they are stored. It is empty if the head covers all.
	Tail string `json:"tail,omitempty"`
	Gzip bool   `json:"gzip,omitempty"`
	// Bare says that it seems to have a header or a schema, but no rows.
	Bare bool `json:"bare,omitempty"`
}

const (
	// StartBytes is how much of a file's beginning FingerprintOf needs. It has room for a head that does not compress.
	StartBytes = 2 * headBytes
	// EndBytes is how much of its end it needs.
	EndBytes  = 4 << 10
	headBytes = 32 << 10
)

// FingerprintOf returns the fingerprint of a file that begins and ends with these bytes.
func FingerprintOf(name string, start, end []byte) (f Fingerprint) {
	if bytes.HasPrefix(start, []byte("\x1f\x8b")) {
		if plain, err := gunzipHead(start); err == nil {
			start, f.Gzip = plain, true
		}
	}
	if len(start) == 0 {
		return Fingerprint{}
	}
	if len(start) > headBytes {
		start, f.Tail = start[:headBytes], shortHash(end)
	} else {
		f.Bare = isHeader(name, start) || isParquetFooter(start)
	}
	f.Head = shortHash(start)
	return f
}

// numericField matches a field that begins like a number or a date, which suggests a record in a file without a header.
var numericField = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|[,;|\t])[" +-]*\d`) })

func isHeader(name string, content []byte) bool {
	suffix := strings.ToLower(path.Ext(strings.TrimSuffix(name, ".gz")))
	oneLine := !bytes.ContainsAny(bytes.TrimSpace(content), "\r\n")
	return (suffix == ".csv" || suffix == ".tsv") && oneLine && !numericField().Match(content)
}

func isParquetFooter(content []byte) bool {
	const magic, lengthBytes = "PAR1", 4
	footerBytes := len(content) - 2*len(magic) - lengthBytes
	return footerBytes > 0 && bytes.HasPrefix(content, []byte(magic)) &&
		binary.LittleEndian.Uint32(content[len(magic)+footerBytes:]) == uint32(footerBytes)
}

func gunzipHead(start []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(start))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(r, headBytes+1))
}

func shortHash(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// SameContent reports whether two files have the same content, as far as their fingerprints show.
func (in Input) SameContent(other Input) bool {
	switch {
	case in.Head == "" || in.Head != other.Head:
		return false
	case in.Tail == "" || other.Tail == "":
		return in.Tail == other.Tail
	}
	return in.Gzip != other.Gzip || in.Tail == other.Tail && in.Size == other.Size
}
