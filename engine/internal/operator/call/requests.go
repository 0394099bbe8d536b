package call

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

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/zone"
)

// requestHead is the beginning of a record of RequestType.
type requestHead struct {
	Key   string // followed by its zoneSuffix
	Place int64  // of the split or partition that the request came from: see exec.Task.Place
	Row   int64  // in that; in a backlog, in the whole input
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

// zoneSuffix tells apart requests that differ only in the zones of their times. They have one key, but the function
// may answer them differently, so they don't share a call. It is empty for a request in UTC.
func zoneSuffix(zones *batch.KeyZones, request unsafe.Pointer) string {
	if list := zones.Of(request); len(list) > 0 {
		return strconv.FormatUint(zone.Digest(list), 16)
	}
	return ""
}

// withoutSuffix returns a key as it is saved and as the job sees it.
func withoutSuffix(key string) string { return key[:2*keyBytes] }

// WriteRequests returns the stream that sends each record to the task that owns its key. Keys are stored data: see docs/format/saved.md.
func (c *Operator) WriteRequests(t *exec.Task, port exec.Port, partitions int) exec.Stream {
	request, keyer := c.requestKeyer(t)
	e, concurrency := exec.NewEncoder(t, c.Node, port, c.Requests), t.Program()[c.Node].Calls.Concurrency
	head, hashed := requestHead{Place: c.place(t)}, []byte(c.Name+"\x00"+c.Version+"\x00")
	prefix, zones := len(hashed), keyer.Zones()
	return exec.Stream{Finish: e.Finish, Consume: t.Each(request, func(one exec.Vector) bool {
		t.Enter(c.Node)
		hashed = keyer.Append(hashed[:prefix], one.First)
		sum := sha256.Sum256(hashed)
		head.Key = hex.EncodeToString(sum[:keyBytes]) + zoneSuffix(zones, one.First)
		rec := e.Next()
		*(*requestHead)(rec) = head
		request.Copy(requestOf(rec), one.First)
		e.Assign(callPartition(binary.BigEndian.Uint64(sum[:]), partitions, concurrency))
		if e.Added(); t.Borrows(c.Node, request) {
			e.DropViews()
		}
		head.Row++
		return true
	})}
}

func (c *Operator) requestKeyer(t *exec.Task) (*exec.Type, batch.RowKeyer) {
	request, err := exec.TypeOf(c.Request)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	keyer, err := batch.RowKeyerOf(c.Request)
	t.AbortOn(err)
	return request, keyer
}

func (c *Operator) place(t *exec.Task) int64 {
	return int64(binary.BigEndian.Uint64(t.Place(c.Node, t.Ordinal)))
}

// keyPrefix returns the first eight bytes of a key. It returns false if the text is not a key.
func keyPrefix(key string) (uint64, bool) {
	if len(key) < 2*keyBytes {
		return 0, false
	}
	prefix, err := strconv.ParseUint(key[:16], 16, 64)
	return prefix, err == nil
}

type callKeysKey struct{}

// Keys returns the keys of the requests of the call whose context ctx is.
func Keys(ctx context.Context) []string {
	if c, ok := ctx.Value(callKeysKey{}).(*call); ok {
		c.usesKeys.Store(true)
		keys := make([]string, len(c.keys))
		for i, key := range c.keys {
			keys[i] = withoutSuffix(key)
		}
		return keys
	}
	return nil
}

// Key returns the key of a call whose requests have the given keys.
func Key(keys []string) string {
	if len(keys) <= 1 {
		return strings.Join(keys, "")
	}
	sum := sha256.Sum256([]byte(strings.Join(keys, "")))
	return hex.EncodeToString(sum[:keyBytes])
}

// Count is the number of requests of one split or partition. Its columns are part of the fingerprints of checkpoints and can't change. So if
// results are saved, a second record has the Place digestRecord, and the sum of the requests' hashes in Rows.
type Count struct{ Place, Rows int64 }

const digestRecord = -1

// WriteCount returns the stream that writes the number of its records, and their digest. Digests are stored data: see docs/format/saved.md.
func (c *Operator) WriteCount(t *exec.Task, port exec.Port, _ int) exec.Stream {
	count, digest := Count{Place: c.place(t)}, Count{Place: digestRecord}
	if t.Program()[c.Node].Calls.Saved == "" {
		return exec.Stream{Consume: func(v exec.Vector) bool {
			count.Rows += int64(len(v.Rows))
			return true
		}, Finish: func() error { return exec.WriteInner(t, c.Count, port, c.Counts, unsafe.Pointer(&count)) }}
	}
	request, keyer := c.requestKeyer(t)
	var encoded []byte
	return exec.Stream{Consume: t.Each(request, func(one exec.Vector) bool {
		t.Enter(c.Node)
		encoded = keyer.Append(encoded[:0], one.First)
		sum := sha256.Sum256(encoded)
		count.Rows++
		digest.Rows += int64(binary.BigEndian.Uint64(sum[:]))
		return true
	}), Finish: func() error {
		return exec.WriteInner(t, c.Count, port, c.Counts, unsafe.Pointer(&count), unsafe.Pointer(&digest))
	}}
}

// numbering numbers the requests of the whole input.
type numbering struct {
	before []Count // by place; Rows is the number of requests at earlier places
	total  int64
	digest uint64 // of all requests, in any order; zero unless results are saved
}

func (c *Operator) numbering(t *exec.Task) *numbering {
	return exec.CachedSide(t, c.Node, c.Count, func() *numbering { return newNumbering(exec.ReadSideInput(t, c.Count, c.Counts)) })
}

func newNumbering(counts exec.Records) *numbering {
	n := new(numbering)
	for _, count := range unsafe.Slice((*Count)(counts.First), counts.Len) {
		if count.Place == digestRecord {
			n.digest += uint64(count.Rows)
		} else {
			n.before = append(n.before, count)
		}
	}
	slices.SortFunc(n.before, func(a, b Count) int { return cmp.Compare(a.Place, b.Place) })
	for i, count := range n.before {
		n.before[i].Rows, n.total = n.total, n.total+count.Rows
	}
	return n
}

// of returns the number of a request. Only the order of the results depends on it.
func (n *numbering) of(r *requestHead) int64 {
	i, found := slices.BinarySearchFunc(n.before, r.Place, func(c Count, place int64) int { return cmp.Compare(c.Place, place) })
	if !found {
		return n.total
	}
	return n.before[i].Rows + r.Row
}
