package main

import (
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"
)

// write writes each shard of a table to a Parquet file, with the same compression as the other contestants.
func write[K comparable, V, R any](dir string, t table[K, V], rows func(key K, value V, emit func(R))) {
	onAllCores(func(shard int) {
		file := must(os.Create(filepath.Join(dir, fmt.Sprintf("part-%d.parquet", shard))))
		writer := parquet.NewGenericWriter[R](file, parquet.Compression(&zstd.Codec{Level: zstd.SpeedFastest}))
		batch := make([]R, 0, 256)
		emit := func(row R) {
			batch = append(batch, row)
			if len(batch) == cap(batch) {
				must(writer.Write(batch))
				batch = batch[:0]
			}
		}
		for key, value := range t[shard] {
			rows(key, value, emit)
		}
		must(writer.Write(batch))
		check(writer.Close())
		syncAndClose(file)
	})
}

// writeGroups writes a row for each group.
func writeGroups[K comparable, V, R any](dir string, groups table[K, []V], reduce func(K, iter.Seq[V]) R) {
	write(dir, groups, func(key K, values []V, emit func(R)) { emit(reduce(key, slices.Values(values))) })
}

// syncAndClose waits until a file is on the disk. The other contestants do the same.
func syncAndClose(file *os.File) {
	check(file.Sync())
	check(file.Close())
}
