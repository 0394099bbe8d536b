package delta

import (
	"encoding/binary"
	"fmt"
	"math"
	"path"
	"strings"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
)

// vector says where a deletion vector is.
type vector struct {
	StorageType    string `json:"storageType"`
	PathOrInlineDv string `json:"pathOrInlineDv"`
	Offset         *int32 `json:"offset,omitzero"`
	SizeInBytes    int32  `json:"sizeInBytes"`
	Cardinality    int64  `json:"cardinality"`
}

// id tells apart the vectors of one file. v may be nil.
func (v *vector) id() string {
	if v == nil {
		return ""
	}
	return fmt.Sprintf("%s%s@%d", v.StorageType, v.PathOrInlineDv, v.offset())
}

// offset defaults to the first vector of a file, which follows a version byte.
func (v *vector) offset() int64 {
	if v.Offset == nil {
		return 1
	}
	return int64(*v.Offset)
}

func (v *vector) resolve(root string) (_ *table.Vector, err error) {
	const frameBytes, uuidChars = 8, 20
	text := v.PathOrInlineDv
	out := &table.Vector{Offset: v.offset(), Length: int64(v.SizeInBytes) + frameBytes, Rows: v.Cardinality}
	switch v.StorageType {
	case "i":
		if data := decodeZ85(text); 0 < v.SizeInBytes && int(v.SizeInBytes) <= len(data) {
			return &table.Vector{Inline: data[:v.SizeInBytes], Rows: v.Cardinality}, nil
		}
	case "u":
		dir := text[:max(len(text)-uuidChars, 0)]
		if id := decodeZ85(text[len(dir):]); len(id) == 16 {
			out.Location = root + path.Join("/", dir, fmt.Sprintf("deletion_vector_%s.bin", cast.AppendUUID(nil, id)))
			return out, nil
		}
	case "p":
		out.Location, err = locate(root, text)
		return out, err
	default:
		return nil, table.Errorf("a deletion vector has the unknown storage type %.20q: purge the table's deletion vectors", v.StorageType)
	}
	return nil, damaged("the deletion vector %.100q can't be decoded", text)
}

const z85Digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"

// decodeZ85 decodes ZeroMQ's variant of base 85. It returns nil for invalid text.
func decodeZ85(text string) (data []byte) {
	if len(text)%5 != 0 {
		return nil
	}
	var word uint64
	for i := range len(text) {
		digit := strings.IndexByte(z85Digits, text[i])
		if word = word*85 + uint64(digit); digit < 0 || word > math.MaxUint32 {
			return nil
		}
		if i%5 == 4 {
			data, word = binary.BigEndian.AppendUint32(data, uint32(word)), 0
		}
	}
	return data
}
