package ledger

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"slices"
	"unicode/utf8"
)

// Fingerprint identifies the content of a file by its two ends. It is zero if it was not taken, or the file is empty.
type Fingerprint struct {
	// Head is a hash of the first headBytes, after decompression.
	Head string `json:"head,omitempty"`
	// Tail is a hash of the last bytes as they are stored. It is empty if the head covers all.
	Tail string `json:"tail,omitempty"`

	// Only a listed file has these.
	storedHead string   // of a compressed file: the head without decompression, as earlier entries may have it
	length     int      // of the text that Head covers
	anchors    []uint64 // hashes of that text up to each anchorLength
}

// Ends has the bytes from which a fingerprint is made.
type Ends struct {
	Start, End []byte // as they are stored: up to StartBytes and EndBytes
	Text       []byte // the beginning after decompression: all, or at least TextBytes
}

const (
	// StartBytes has room for a head that does not compress.
	StartBytes = 2 * headBytes
	// EndBytes is how much of a file's end Tail covers.
	EndBytes = 4 << 10
	// TextBytes shows whether the head covers all.
	TextBytes = headBytes + 1
	headBytes = 32 << 10
)

// anchorLength returns 0, 16, 32, 64 and so on. The anchor of a text is the longest such prefix.
func anchorLength(level int) int {
	if level == 0 {
		return 0
	}
	return 8 << level
}

// FingerprintOf returns the fingerprint of a file.
func FingerprintOf(ends Ends) (f Fingerprint) {
	if len(ends.Text) == 0 {
		return f
	}
	text := ends.Text[:min(len(ends.Text), headBytes)]
	if len(ends.Text) > headBytes {
		f.Tail = shortHash(ends.End)
	}
	if !bytes.HasPrefix(ends.Start, text) {
		f.storedHead = shortHash(ends.Start[:min(len(ends.Start), headBytes)])
	}
	hasher := prefixHasher{text: text, sum: sha256.New()}
	for level := 0; anchorLength(level) <= min(len(text), headBytes-1); level++ {
		f.anchors = append(f.anchors, binary.BigEndian.Uint64(hasher.upTo(anchorLength(level))))
	}
	f.Head, f.length = hex.EncodeToString(hasher.upTo(len(text))), len(text)
	return f
}

// anchor returns that of a file which another one may begin with, and be longer.
func (f Fingerprint) anchor() (_ uint64, ok bool) {
	if len(f.anchors) == 0 || f.length == headBytes {
		return 0, false
	}
	return f.anchors[len(f.anchors)-1], true
}

// prefix is a beginning of a file's text.
type prefix struct {
	length int
	head   string // that a file with only this text would have
}

// prefixesOf returns the proper prefixes of a text that have one of some anchor levels, and could be whole files. In
// UTF-8 text, these end at a line break.
func prefixesOf(text []byte, levels []int) (all []prefix) {
	if bytes.HasPrefix(text, []byte("PAR1\x15")) { // Parquet ends with its footer, so it never grows by appending
		return nil
	}
	text = text[:min(len(text), headBytes)]
	isBreak := func(b byte) bool { return b == '\n' || b == '\r' }
	hasLines := bytes.IndexByte(text, 0) < 0 && utf8.Valid(text[:max(len(text)-utf8.UTFMax, 0)])
	hasLines = hasLines && slices.ContainsFunc(text, isBreak)
	hasher := prefixHasher{text: text, sum: sha256.New()}
	for _, level := range levels {
		for n := max(anchorLength(level), 1); n < min(anchorLength(level+1), len(text)); n++ {
			if !hasLines || isBreak(text[n-1]) || isBreak(text[n]) {
				all = append(all, prefix{n, hex.EncodeToString(hasher.upTo(n))})
			}
		}
	}
	return all
}

// prefixHasher hashes prefixes of a text in one pass. Their lengths must not decrease.
type prefixHasher struct {
	text   []byte
	sum    hash.Hash
	hashed int
	room   [sha256.Size]byte
}

// upTo returns the bytes of shortHash, which are valid until the next call.
func (h *prefixHasher) upTo(length int) []byte {
	h.sum.Write(h.text[h.hashed:length])
	h.hashed = length
	return h.sum.Sum(h.room[:0])[:hashBytes]
}

const hashBytes = 8

func shortHash(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:hashBytes])
}
