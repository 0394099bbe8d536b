package iceberg

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/flate"
	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

// Limits after decompression.
const (
	maxBlockBytes = 128 << 20
	// maxRecordBytes also limits the arrays in a record, whose elements take more memory than input.
	maxRecordBytes = 4 << 20
	// maxHeaderBytes has room for the table's schema, which manifests repeat.
	maxHeaderBytes = maxPartBytes + maxAvroSchemaBytes
)

const avroMagic = "Obj\x01"

var (
	headerSchema = avro.MustParse(`{"type": "record", "name": "header", "fields": [
		{"name": "Meta", "type": {"type": "map", "values": "bytes"}}, {"name": "Sync", "type": {"type": "fixed", "name": "sync", "size": 16}}]}`)
	blockSchema = avro.MustParse(`{"type": "record", "name": "block", "fields": [
		{"name": "Count", "type": "long"}, {"name": "Data", "type": "bytes"}, {"name": "Sync", "type": {"type": "fixed", "name": "sync", "size": 16}}]}`)
	decodeOptions = []avro.Opt{avro.SkipUnknown(), avro.AliasInput()}
)

// container is an Avro object container file. An ocf.Reader can't find fields by their IDs or limit a record, and allocates a decompressor for
// each block, of which PyIceberg writes one per record.
type container struct {
	Meta map[string][]byte
	Sync [16]byte

	schema   avroSchema
	lasting  bool // decoded strings and bytes stay valid
	blocks   []byte
	inflater io.ReadCloser
	inflated bytes.Buffer
}

// parseContainer reads the header of a file whose records are decoded into a T.
func parseContainer[T any](data []byte, schemas *avroSchemas[T]) (c *container, err error) {
	data, ok := bytes.CutPrefix(data, []byte(avroMagic))
	if !ok {
		return nil, errors.New("it is not an Avro file")
	}
	c = new(container)
	if c.blocks, err = decode(headerSchema, data, maxHeaderBytes, c); err != nil {
		return nil, err
	}
	c.schema, err = schemas.of(c.Meta["avro.schema"])
	return c, err
}

// decode decodes a value of at most limit bytes, whose strings and bytes then point into data.
func decode(s *avro.Schema, data []byte, limit int, into any) (rest []byte, err error) {
	n := min(len(data), limit)
	rest, err = s.Decode(data[:n], into, decodeOptions...)
	if _, short := errors.AsType[*avro.ShortBufferError](err); short && n < len(data) {
		err = tooLarge("a record", int64(limit))
	}
	return data[n-len(rest):], err
}

// each decodes one record after the other into the same value, and calls visit, which must copy the strings and bytes that it keeps. All records
// together have at most limit bytes.
func (c *container) each(ctx context.Context, limit int64, record any, visit func() error) error {
	var block struct {
		Count int64
		Data  []byte
		Sync  [16]byte
	}
	for total := int64(0); len(c.blocks) > 0; {
		rest, err := blockSchema.Decode(c.blocks, &block, decodeOptions...)
		if c.blocks = rest; err != nil || block.Sync != c.Sync {
			return errors.New("a block is incomplete")
		}
		data, err := c.decompress(block.Data)
		if total += int64(len(data)); total > limit {
			return tooLarge("its content", limit)
		}
		for ; err == nil && block.Count > 0 && block.Count <= int64(len(data)); block.Count-- {
			if data, err = decode(c.schema.Schema, data, maxRecordBytes, record); err == nil {
				err = errors.Join(visit(), ctx.Err())
			}
		}
		if err != nil {
			return err
		}
		if block.Count != 0 || len(data) > 0 {
			return errors.New("a block has the wrong number of records")
		}
	}
	return nil
}

// decompress returns the content of a block, which is valid until the next call.
func (c *container) decompress(block []byte) ([]byte, error) {
	var codec ocf.Codec
	switch name := c.Meta["avro.codec"]; string(name) {
	case "", "null":
		return block, nil
	case "deflate":
		return c.inflate(block)
	case "snappy":
		codec = ocf.SnappyCodec()
	case "zstandard":
		codec = ocf.MustZstdCodec(nil, nil)
	default:
		return nil, fmt.Errorf("it has the Avro codec %.20q, and Fletch knows only deflate, snappy and zstandard", name)
	}
	defer codec.Close()
	return codec.(ocf.BoundedDecompressor).DecompressBounded(block, maxBlockBytes)
}

func (c *container) inflate(block []byte) ([]byte, error) {
	if c.inflater == nil {
		c.inflater = flate.NewReader(bytes.NewReader(block))
	} else if err := c.inflater.(flate.Resetter).Reset(bytes.NewReader(block), nil); err != nil {
		return nil, err
	}
	if c.inflated.Reset(); c.lasting {
		c.inflated = bytes.Buffer{}
	}
	n, err := c.inflated.ReadFrom(io.LimitReader(c.inflater, maxBlockBytes))
	if n == maxBlockBytes {
		return nil, tooLarge("a block", maxBlockBytes)
	}
	return c.inflated.Bytes(), err
}
