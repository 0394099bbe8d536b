package exec

import (
	"reflect"
	"sync"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
)

// Type is a type of records. Operators handle records by their addresses, so they are not generic, and are not compiled again for each job.
// Only the loops that call a job's functions are generic.
type Type struct {
	*layout.Layout
	codec *batch.RowCodec
	Sizer batch.Sizer
	// Clone makes an assigned record independent of the original. It is nil if it is already.
	Clone clone.Func
	check func(arrow.Record) error // may be nil: see Checked
	texts []uintptr                // the offsets of the strings, if the type is plain
	// plain is set if records point to nothing but strings. Others may point to memory that the job's function uses again for
	// its next result, so they are passed on one at a time, or copied: see Output.waits.
	plain bool
	// extents are the strings and slices of a type that has other pointers than strings.
	extents []extent
	copies  bool   // decoding allocates
	lists   []list // see listsOf
}

// TypeOf returns the type of records. The error says why there can't be such records.
func TypeOf(t reflect.Type) (*Type, error) {
	codec, err := batch.RowCodecOf(t)
	if err != nil {
		return nil, err
	}
	return TypeWith(codec.WithZones()), nil
}

// InUTC returns the type whose batches may leave the engine, given that of TypeOf. It writes times in UTC. It is nil
// if the type is nil.
func (r *Type) InUTC() *Type {
	if r == nil {
		return nil
	}
	plain := *r
	plain.codec, _ = batch.RowCodecOf(r.Type) //nolint:errcheck // TypeOf has succeeded
	return &plain
}

// Checked gives a type, which may be nil, the Check of the one sink that uses it.
func (r *Type) Checked(check func(arrow.Record) error) *Type {
	if r != nil {
		r.check = check
	}
	return r
}

// TypeWith returns the type of a codec's records, which has the columns of that codec.
func TypeWith(codec *batch.RowCodec) *Type {
	known, ok := bareTypes.Load(codec.Type())
	if !ok {
		known, _ = bareTypes.LoadOrStore(codec.Type(), bareType(codec.Type()))
	}
	typ := *known.(*Type)
	typ.codec = codec
	return &typ
}

// bareTypes caches the results of bareType by reflect.Type. Most operators of a job share a few types.
var bareTypes sync.Map

// bareType returns a type without its codec.
func bareType(t reflect.Type) *Type {
	texts, only := batch.Texts(t)
	typ := &Type{
		Layout: layout.Of(t), Sizer: batch.NewSizer(t), texts: texts, plain: only, copies: batch.RowListed(t) != nil,
		Clone: clone.Of(t),
	}
	if !only {
		typ.extents, typ.lists = extentsOf(t), listsOf(t)
	}
	return typ
}

// Codec returns the codec of the records.
func (r *Type) Codec() *batch.RowCodec { return r.codec }

// Schema returns the columns of the records. It is nil if the type is nil.
func (r *Type) Schema() *arrow.Schema {
	if r == nil {
		return nil
	}
	return r.codec.Schema()
}

// Texts returns the offsets of the strings, if the records point to nothing else.
func (r *Type) Texts() []uintptr { return r.texts }

// Values returns adjacent records.
func (r *Type) Values(first unsafe.Pointer) layout.Values {
	return layout.Values{First: first, Stride: r.Size}
}

// ClearShort follows the decoding of a batch with n rows to a vector. The rows of a short batch are cleared, because later batches may be too
// short to overwrite them. Otherwise each row could keep another batch in memory.
func (r *Type) ClearShort(first unsafe.Pointer, n int) {
	if n < VectorRows {
		r.Clear(first, n)
	}
}

// textBytes returns the length of the strings that a record has at the offsets texts.
func textBytes(rec unsafe.Pointer, texts []uintptr) (bytes int) {
	for _, offset := range texts {
		bytes += len(*(*string)(unsafe.Add(rec, offset)))
	}
	return bytes
}

// SortKey appends bytes to dst that compare as records are ordered. If the keys of two records differ, neither is a prefix of the other.
type SortKey func(dst []byte, rec unsafe.Pointer) []byte
