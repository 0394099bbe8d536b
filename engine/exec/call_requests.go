package exec

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"fletch/engine/batch"
)

// requestHead is the beginning of a record of RequestType.
type requestHead struct {
	Key   string
	Place int64 // of the split or partition that the request came from: see Task.place
	Row   int64 // in that; in a backlog, in the whole input
}

// RequestType returns the type of the records that carry requests to the tasks that make the calls.
func RequestType(request reflect.Type) reflect.Type {
	return asKV(append(slices.Collect(reflect.TypeFor[requestHead]().Fields()), reflect.StructField{Name: "Request", Type: request}))
}

// asKV returns a KV, as a Group needs it, whose key is the first field and whose value has the others. It lies in memory like a struct of all
// the fields, because the first two are aligned to words.
func asKV(fields []reflect.StructField) reflect.Type {
	return reflect.StructOf([]reflect.StructField{fields[0], {Name: "Value", Type: reflect.StructOf(fields[1:])}})
}

// recordOf returns the record of asKV that a value is in. Its key may be missing.
func recordOf(value unsafe.Pointer) unsafe.Pointer { return unsafe.Add(value, -int(unsafe.Sizeof(""))) }

// requestOf returns the request in a record of RequestType.
func requestOf(rec unsafe.Pointer) unsafe.Pointer {
	return unsafe.Add(rec, unsafe.Sizeof(requestHead{}))
}

// keyBytes is the length of a request's key before it is written in hexadecimal.
const keyBytes = 16

// WriteRequests returns the stream that sends each record to the task that owns its key. Keys are stored data: see docs/format/saved.md.
func (c *Call) WriteRequests(t *Task, port Port, partitions int) Stream {
	request, keyer := c.requestKeyer(t)
	e, concurrency := newEncoder(t, c.Node, port, c.Requests), t.program[c.Node].Calls.Concurrency
	head, hashed := requestHead{Place: c.place(t)}, []byte(c.Name+"\x00"+c.Version+"\x00")
	prefix := len(hashed)
	return Stream{Finish: e.finish, Consume: t.each(request, func(one Vector) bool {
		t.op = c.Node
		hashed = keyer.Append(hashed[:prefix], one.First)
		sum := sha256.Sum256(hashed)
		head.Key = hex.EncodeToString(sum[:keyBytes])
		rec := e.recs.At(e.n)
		*(*requestHead)(rec) = head
		request.Copy(requestOf(rec), one.First)
		e.parts = append(e.parts, callPartition(binary.BigEndian.Uint64(sum[:]), partitions, concurrency))
		e.added()
		head.Row++
		return true
	})}
}

func (c *Call) requestKeyer(t *Task) (*Type, batch.RowKeyer) {
	request, err := TypeOf(c.Request)
	t.check(err) // cannot fail: jobs with types that have no columns do not run
	keyer, err := batch.RowKeyerOf(c.Request)
	t.check(err)
	return request, keyer
}

func (c *Call) place(t *Task) int64 { return int64(binary.BigEndian.Uint64(t.place(c.Node))) }

// keyPrefix returns the first eight bytes of a key. It returns false if the text is not a key.
func keyPrefix(key string) (uint64, bool) {
	if len(key) != 2*keyBytes {
		return 0, false
	}
	prefix, err := strconv.ParseUint(key[:16], 16, 64)
	return prefix, err == nil
}

type callKeysKey struct{}

// CallKeys returns the keys of the requests of the call whose context ctx is.
func CallKeys(ctx context.Context) []string {
	if c, ok := ctx.Value(callKeysKey{}).(*call); ok {
		c.usesKeys.Store(true)
		return slices.Clone(c.keys)
	}
	return nil
}

// CallKey returns the key of a call whose requests have the given keys.
func CallKey(keys []string) string {
	if len(keys) <= 1 {
		return strings.Join(keys, "")
	}
	sum := sha256.Sum256([]byte(strings.Join(keys, "")))
	return hex.EncodeToString(sum[:keyBytes])
}

// CallCount is the number of requests of one split or partition. Its columns are part of the fingerprints of checkpoints and can't change. So if
// results are saved, a second record has the Place digestRecord, and the sum of the requests' hashes in Rows.
type CallCount struct{ Place, Rows int64 }

const digestRecord = -1

// WriteCount returns the stream that writes the number of its records, and their digest. Digests are stored data: see docs/format/saved.md.
func (c *Call) WriteCount(t *Task, port Port, _ int) Stream {
	count, digest := CallCount{Place: c.place(t)}, CallCount{Place: digestRecord}
	if t.program[c.Node].Calls.Saved == "" {
		return Stream{Consume: func(v Vector) bool {
			count.Rows += int64(len(v.Rows))
			return true
		}, Finish: func() error { return writeInner(t, c.Count, port, c.Counts, unsafe.Pointer(&count)) }}
	}
	request, keyer := c.requestKeyer(t)
	var encoded []byte
	return Stream{Consume: t.each(request, func(one Vector) bool {
		t.op = c.Node
		encoded = keyer.Append(encoded[:0], one.First)
		sum := sha256.Sum256(encoded)
		count.Rows++
		digest.Rows += int64(binary.BigEndian.Uint64(sum[:]))
		return true
	}), Finish: func() error {
		return writeInner(t, c.Count, port, c.Counts, unsafe.Pointer(&count), unsafe.Pointer(&digest))
	}}
}

// writeInner writes records to an exchange with one partition. They are not the job's, so they are not counted.
func writeInner(t *Task, node int, port Port, typ *Type, recs ...unsafe.Pointer) error {
	e := newEncoder(t, node, port, typ)
	e.inner = true
	for _, rec := range recs {
		e.parts = append(e.parts, 0)
		e.add(rec)
	}
	return e.finish()
}

// numbering numbers the requests of the whole input.
type numbering struct {
	before []CallCount // by place; Rows is the number of requests at earlier places
	total  int64
	digest uint64 // of all requests, in any order; zero unless results are saved
}

func (c *Call) numbering(t *Task) *numbering {
	if known, ok := t.sideCache[c.Node]; ok {
		return known.(*numbering)
	}
	counts := ReadSideInput(t, c.Count, c.Counts)
	n := new(numbering)
	for _, count := range unsafe.Slice((*CallCount)(counts.First), counts.Len) {
		if count.Place == digestRecord {
			n.digest += uint64(count.Rows)
		} else {
			n.before = append(n.before, count)
		}
	}
	slices.SortFunc(n.before, func(a, b CallCount) int { return cmp.Compare(a.Place, b.Place) })
	for i, count := range n.before {
		n.before[i].Rows, n.total = n.total, n.total+count.Rows
	}
	t.cacheSide(c.Node, n)
	return n
}

// of returns the number of a request. Only the order of the results depends on it.
func (n *numbering) of(r *requestHead) int64 {
	i, found := slices.BinarySearchFunc(n.before, r.Place, func(c CallCount, place int64) int { return cmp.Compare(c.Place, place) })
	if !found {
		return n.total
	}
	return n.before[i].Rows + r.Row
}
