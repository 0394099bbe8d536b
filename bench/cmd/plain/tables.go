package main

import (
	"hash/maphash"
	"iter"
	"runtime"
	"sync"
)

var (
	cores = runtime.GOMAXPROCS(0)
	seed  = maphash.MakeSeed()
)

// onAllCores calls work in a goroutine for each core, and waits for them.
func onAllCores(work func(core int)) {
	var running sync.WaitGroup
	for core := range cores {
		running.Go(func() { work(core) })
	}
	running.Wait()
}

// table is a map with a shard for each core, so that all cores can merge and write it.
type table[K comparable, V any] []map[K]V

func newTable[K comparable, V any]() table[K, V] {
	t := make(table[K, V], cores)
	for i := range t {
		t[i] = map[K]V{}
	}
	return t
}

// shard returns the map that a key belongs to.
func (t table[K, V]) shard(key K) map[K]V {
	return t[maphash.Comparable(seed, key)%uint64(len(t))]
}

// fold lets each core add its records to a table of its own, and then merges the tables.
func fold[T any, K comparable, V any](records source[T], add func(table[K, V], T), merge func(a, b V) V) table[K, V] {
	tables := make([]table[K, V], cores)
	for core := range tables {
		tables[core] = newTable[K, V]()
	}
	records(func(core int, record T) { add(tables[core], record) })
	onAllCores(func(shard int) {
		merged := tables[0][shard]
		for _, other := range tables[1:] {
			for key, value := range other[shard] {
				if before, ok := merged[key]; ok {
					value = merge(before, value)
				}
				merged[key] = value
			}
		}
	})
	return tables[0]
}

func sum[N int64 | float64](a, b N) N { return a + b }

// group collects the values of each key that pairs returns.
func group[T any, K comparable, V any](records source[T], pairs func(T) iter.Seq2[K, V]) table[K, []V] {
	add := func(t table[K, []V], record T) {
		for key, value := range pairs(record) {
			shard := t.shard(key)
			shard[key] = append(shard[key], value)
		}
	}
	return fold(records, add, concat)
}

// groupBy collects the records of each key.
func groupBy[T any, K comparable](records source[T], keyOf func(T) K) table[K, []T] {
	add := func(t table[K, []T], record T) {
		key := keyOf(record)
		shard := t.shard(key)
		shard[key] = append(shard[key], record)
	}
	return fold(records, add, concat)
}

func concat[T any](a, b []T) []T { return append(a, b...) }

// adder is the part of an aggregator that accumulate needs.
type adder[V, A any] interface {
	Add(acc *A, v V)
	Merge(acc *A, other A)
}

// accumulate adds the value of each record to the accumulator of its key.
func accumulate[T any, K comparable, V, A any](records source[T], pair func(T) (K, V), with adder[V, A]) table[K, *A] {
	add := func(t table[K, *A], record T) {
		key, value := pair(record)
		shard := t.shard(key)
		acc := shard[key]
		if acc == nil {
			acc = new(A)
			shard[key] = acc
		}
		with.Add(acc, value)
	}
	return fold(records, add, func(a, b *A) *A {
		with.Merge(a, *b)
		return a
	})
}
