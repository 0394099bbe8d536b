package keyed

import (
	"fmt"
	"reflect"
	"strings"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// Frequent finds a key that many of an exchange's records have, from a sample of one record in each vector. It counts keys as Metwally, Agrawal and
// El Abbadi do in "Efficient computation of frequent and top-k elements in data streams" (2005): an unknown key takes the place of the rarest known
// one, and its count.
type Frequent struct {
	seen  int64
	known [frequentKeys]frequentKey
}

type frequentKey struct {
	hash  uint64
	count int64  // at least as often as the key was seen
	over  int64  // how much count may be too large
	key   string // normalised; it is cut if it is too long to show
}

const (
	// frequentKeys is how many keys are counted. The counts are too large by at most one in so many records.
	frequentKeys = 16
	// frequentShare is the least share of the records that makes a key worth reporting.
	frequentShare = 0.1
	// frequentMinSeen is how many keys must have been seen.
	frequentMinSeen = 64
	// frequentBytes limits the normalised key, and frequentText its text.
	frequentBytes = 1 << 10
	frequentText  = 60
)

// Add counts one key of a vector.
func (f *Frequent) Add(keys *batch.Vector) { f.Count(keys, f.Next(len(keys.Words))) }

// Next returns which of n keys is counted: each time another one.
func (f *Frequent) Next(n int) int { return int(uint64(f.seen) * 97 % uint64(n)) }

// Count counts key i of a vector.
func (f *Frequent) Count(keys *batch.Vector, i int) {
	hash := keys.Words[i].Hash
	f.seen++
	rarest := 0
	for k := range f.known {
		if known := &f.known[k]; known.hash == hash && known.count > 0 {
			known.count++
			return
		} else if known.count < f.known[rarest].count {
			rarest = k
		}
	}
	k := &f.known[rarest]
	key := keys.Key(i)
	k.hash, k.over, k.key = hash, k.count, strings.Clone(key[:min(len(key), frequentBytes+1)])
	k.count++
}

// top returns the most frequent key and its share of the records. The share is zero if no key is frequent.
func (f *Frequent) top() (key string, share float64) {
	most := &f.known[0]
	for i := range f.known {
		if k := &f.known[i]; k.count-k.over > most.count-most.over {
			most = k
		}
	}
	if share = float64(most.count-most.over) / float64(max(f.seen, 1)); f.seen < frequentMinSeen || share < frequentShare {
		return "", 0
	}
	return most.key, share
}

// ReportFrequent reports the most frequent key that the task has sent to an exchange. Form returns the keyer that has normalised it.
func ReportFrequent(t *exec.Task, exchange int, f *Frequent, fields []batch.KeyField, form func(*batch.RowKeyer) *batch.RowKeyer) {
	key, share := f.top()
	if share == 0 || len(fields) == 0 || t.Sampled || t.Search != nil {
		return
	}
	text := "a long key"
	if key == "" {
		text = "an empty or absent key"
	} else if len(key) <= frequentBytes {
		value := decodeKey(fields, key, form)
		if value.Kind() == reflect.Pointer && !value.IsNil() && value.NumMethod() == 0 { // not its address
			value = value.Elem()
		}
		text = fmt.Sprint(value)
	}
	if runes := []rune(text); len(runes) > frequentText {
		text = string(runes[:frequentText]) + "…"
	}
	t.AddFrequent(plan.Frequent{Exchange: exchange, Key: text, Share: share})
}

// decodeKey returns the value of a normalised key. Several fields make a struct.
func decodeKey(fields []batch.KeyField, key string, form func(*batch.RowKeyer) *batch.RowKeyer) reflect.Value {
	typ := fields[0].Type
	if len(fields) > 1 {
		all := make([]reflect.StructField, len(fields))
		for i, f := range fields {
			all[i] = reflect.StructField{Name: fmt.Sprint("F", i), Type: f.Type}
		}
		typ = reflect.StructOf(all)
	}
	value := reflect.New(typ)
	if keyer, err := batch.RowKeyerOf(typ); err == nil { // it had a keyer when it was normalised
		form(&keyer).DecodeAll([]string{key}, value.UnsafePointer(), 0)
	}
	return value.Elem()
}
