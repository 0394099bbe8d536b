package rowhash

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/zerocopy"
)

// Field is a field of a record. It counts as absent unless the bools at the offsets Valid are all set.
type Field struct {
	batch.KeyField
	Valid []uintptr
}

// Records hashes some fields of Go values. It is for one goroutine.
type Records struct {
	leaves []leaf
	key    []byte
}

// leaf is a field that is hashed as a whole.
type leaf struct {
	Field
	keyer *batch.RowKeyer // encodes it, unless it is a number or a string
}

// NewRecords returns the hasher of fields whose types records can have. It skips what does not cross a shuffle.
func NewRecords(fields []Field) (*Records, error) {
	r := new(Records)
	for _, f := range fields {
		if err := r.addLeaves(f); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *Records) addLeaves(f Field) error {
	switch t := f.Type; {
	case t.Kind() <= reflect.Float64 || t.Kind() == reflect.String || decimal.Is(t) || t.Size() == 0:
		r.add(leaf{Field: f})
	case convert.IsOptional(t):
		valid := append(slices.Clip(f.Valid), f.Offset+t.Field(1).Offset)
		return r.addLeaves(Field{batch.KeyField{Offset: f.Offset, Type: t.Field(0).Type}, valid})
	case isPlainStruct(t):
		for inner := range t.Fields() {
			if _, skipped := convert.ColumnName(inner); skipped {
				continue
			}
			part := Field{batch.KeyField{Offset: f.Offset + inner.Offset, Type: inner.Type}, f.Valid}
			if err := r.addLeaves(part); err != nil {
				return err
			}
		}
	default:
		keyer, err := batch.RowKeyerOf(t)
		if err != nil {
			return err
		}
		r.add(leaf{Field: f, keyer: &keyer})
	}
	return nil
}

// isPlainStruct reports whether the exported fields of a type are all of its value.
func isPlainStruct(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || convert.Of(t, convert.Shuffle) != nil {
		return false
	}
	for f := range t.Fields() {
		if !f.IsExported() {
			return false
		}
	}
	return true
}

// add adds a leaf once, however many aggregates read it.
func (r *Records) add(l leaf) {
	same := func(o leaf) bool { return o.KeyField == l.KeyField && slices.Equal(o.Valid, l.Valid) }
	isConstant := l.Type.Size() == 0 && l.Valid == nil
	if !isConstant && !slices.ContainsFunc(r.leaves, same) {
		r.leaves = append(r.leaves, l)
	}
}

// Hash stores the hashes of up to Rows records, which are stride bytes apart. It returns false if a value refuses to
// be encoded. That is no error: the job may never need to encode it.
func (r *Records) Hash(hashes []uint64, first unsafe.Pointer, stride uintptr) (ok bool) {
	defer func() { ok = recover() == nil }()
	clear(hashes)
	for i := range r.leaves {
		l := &r.leaves[i]
		if l.Valid == nil {
			r.mix(hashes, l, first, stride)
			continue
		}
		for k := range hashes {
			if rec := unsafe.Add(first, uintptr(k)*stride); isPresent(rec, l.Valid) {
				r.mix(hashes[k:k+1], l, rec, stride)
			} else {
				hashes[k] = Mix(hashes[k], absent)
			}
		}
	}
	return true
}

func (r *Records) mix(hashes []uint64, l *leaf, first unsafe.Pointer, stride uintptr) {
	switch {
	case l.Type.Size() == 0: // only its presence counts
		for i := range hashes {
			hashes[i] = Mix(hashes[i], 0)
		}
	case l.keyer != nil:
		for i := range hashes {
			r.key = l.keyer.Append(r.key[:0], unsafe.Add(first, l.Offset+uintptr(i)*stride))
			hashes[i] = mixBytes(hashes[i], r.key)
		}
	case l.Type.Kind() == reflect.String:
		for i := range hashes {
			text := *(*string)(unsafe.Add(first, l.Offset+uintptr(i)*stride))
			hashes[i] = mixBytes(hashes[i], zerocopy.StringBytes(text))
		}
	default:
		mixFixed(hashes, unsafe.Add(first, l.Offset), stride, l.Type.Size())
	}
}

func isPresent(rec unsafe.Pointer, valid []uintptr) bool {
	for _, offset := range valid {
		if !*(*bool)(unsafe.Add(rec, offset)) {
			return false
		}
	}
	return true
}
