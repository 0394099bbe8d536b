package inputs

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/parquet-go/parquet-go"
	"google.golang.org/protobuf/proto"

	"fletch/bench/gocode"
	"fletch/bench/gocode/orderpb"
)

// maker makes record i.
type maker[T any] func(i int, random *rand.Rand) T

// encoder appends record i to b, with its delimiter.
type encoder func(b []byte, i int, random *rand.Rand) ([]byte, error)

func newRandom() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// text writes a header and n records. It compresses them if the path ends in .gz.
func text(header string, n int, encode encoder) func(path string) error {
	return func(path string) error {
		return create(path, func(w io.Writer) (err error) {
			if strings.HasSuffix(path, ".gz") {
				compressed := gzip.NewWriter(w)
				defer func() { err = errors.Join(err, compressed.Close()) }()
				w = compressed
			}
			if _, err := io.WriteString(w, header); err != nil {
				return err
			}
			return writeRecords(w, 0, n, encode, newRandom())
		})
	}
}

// files writes a directory of n files.
func files(n, recordsPerFile int, extension string, encode encoder) func(dir string) error {
	return func(dir string) error {
		random := newRandom()
		for i := range n {
			err := create(filepath.Join(dir, fmt.Sprintf("%06d%s", i, extension)), func(w io.Writer) error {
				return writeRecords(w, i*recordsPerFile, recordsPerFile, encode, random)
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
}

func writeRecords(w io.Writer, first, n int, encode encoder, random *rand.Rand) (err error) {
	var b []byte
	for i := range n {
		if b, err = encode(b[:0], first+i, random); err != nil {
			return err
		}
		if _, err := w.Write(b); err != nil {
			return err
		}
	}
	return nil
}

// table writes a Parquet file of n records, with a library that is not Fletch's.
func table[T any](n int, rowsPerGroup int64, record maker[T]) func(path string) error {
	return func(path string) error {
		return create(path, func(w io.Writer) error {
			writer := parquet.NewGenericWriter[T](w,
				parquet.Compression(&parquet.Snappy),
				parquet.MaxRowsPerRowGroup(rowsPerGroup),
				parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain),
				parquet.SkipPageBounds("Content"), // they would repeat the large values
				parquet.SkipPageStatistics("Content"))
			random := newRandom()
			for i := range n {
				if _, err := writer.Write([]T{record(i, random)}); err != nil {
					return err
				}
			}
			return writer.Close()
		})
	}
}

func create(path string, write func(io.Writer) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	buffered := bufio.NewWriterSize(file, 64<<10)
	return errors.Join(write(buffered), buffered.Flush(), file.Close())
}

func asJSON[T any](record maker[T]) encoder {
	return func(b []byte, i int, random *rand.Rand) ([]byte, error) {
		line, err := json.Marshal(record(i, random))
		return append(append(b, line...), '\n'), err
	}
}

func asMessage(record maker[gocode.Order]) encoder {
	return func(b []byte, i int, random *rand.Rand) ([]byte, error) {
		o := record(i, random)
		message := &orderpb.Order{
			Id:         o.ID,
			Customer:   &orderpb.Customer{Id: o.Customer.ID, Name: o.Customer.Name, City: o.Customer.City},
			Tags:       o.Tags,
			Attributes: o.Attributes,
		}
		for _, item := range o.Items {
			message.Items = append(message.Items, &orderpb.Item{Sku: item.SKU, Quantity: item.Quantity, Cents: item.Cents})
		}
		if o.Coupon != nil {
			message.Coupon = &orderpb.Coupon{Code: o.Coupon.Code, Cents: o.Coupon.Cents}
		}
		b = binary.AppendUvarint(b, uint64(proto.Size(message)))
		return proto.MarshalOptions{Deterministic: true}.MarshalAppend(b, message)
	}
}
