package content

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"

	"github.com/klauspost/compress/zstd"
)

// A .warc.zst file may begin with a skippable frame that has the dictionary of its other frames, plain or compressed. See
// https://iipc.github.io/warc-specifications/specifications/warc-zstd.
const (
	dictionaryFrame    = "\x5d\x2a\x4d\x18"
	dictionaryMagic    = "\x37\xa4\x30\xec"
	frameHeaderBytes   = 8
	maxDictionaryBytes = 8 << 20
)

// dictionaryFrameBytes returns the size of that frame with its header, or zero if the file does not begin with one.
func dictionaryFrameBytes(head []byte) int {
	if len(head) < frameHeaderBytes || !bytes.HasPrefix(head, []byte(dictionaryFrame)) || binary.LittleEndian.Uint32(head[4:]) > maxDictionaryBytes {
		return 0
	}
	return frameHeaderBytes + int(binary.LittleEndian.Uint32(head[4:]))
}

// readDictionaries returns the dictionary at the beginning of a file, if it has one. Other programs may use the same frame for anything, so
// other content is skipped. The decoder reports a frame whose dictionary is missing.
func readDictionaries(r *bufio.Reader) ([][]byte, error) {
	head, _ := r.Peek(frameHeaderBytes) //nolint:errcheck // the decoder's first read returns the error
	frame := make([]byte, dictionaryFrameBytes(head))
	if _, err := io.ReadFull(r, frame); err != nil || len(frame) == 0 {
		return nil, err
	}
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxDictionaryBytes))
	if err != nil {
		return nil, err
	}
	defer d.Close()
	dictionary := frame[frameHeaderBytes:]
	if plain, err := d.DecodeAll(dictionary, nil); err == nil {
		dictionary = plain
	}
	if !bytes.HasPrefix(dictionary, []byte(dictionaryMagic)) {
		return nil, nil
	}
	return [][]byte{dictionary}, nil
}
