package keyed

import (
	"encoding/binary"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
)

// AwaitReserve waits until a table has room for keys. The next call of Reserve returns true.
func AwaitReserve(t *exec.Task, table *hashtable.Table, keys *batch.Vector) error {
	if err := t.Await(table.Missing(keys)); err != nil {
		return err
	}
	table.Grow(keys)
	return nil
}

// Order orders records that begin with their key as the table of a node does: by key, or by the key's rank and then by key.
// If it were inlined, nothing would be inlined in its result.
//
//go:noinline
func Order(node int, keyer *batch.RowKeyer, ordered bool) exec.SortKey {
	if ordered {
		return keyer.Append
	}
	const rankBytes = 8 // at the beginning of each sort key
	use := hashtable.Of(node)
	return func(dst []byte, rec unsafe.Pointer) []byte {
		start := len(dst)
		dst = keyer.Append(append(dst, make([]byte, rankBytes)...), rec)
		binary.BigEndian.PutUint64(dst[start:], use.Rank(batch.HashBytes(dst[start+rankBytes:])))
		return dst
	}
}
