package main

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/parquet-go/parquet-go"
)

// source calls visit for each of its records, on all cores.
type source[T any] func(visit func(core int, record T))

// distribute returns a source in which the next free core takes a piece, and makes records of it.
func distribute[P, T any](pieces iter.Seq[P], decode func(piece P, emit func(T))) source[T] {
	return func(visit func(int, T)) {
		queue := make(chan P, cores) // closed after the last piece
		var producer sync.WaitGroup
		producer.Go(func() {
			for piece := range pieces {
				queue <- piece
			}
			close(queue)
		})
		onAllCores(func(core int) {
			for piece := range queue {
				decode(piece, func(record T) { visit(core, record) })
			}
		})
		producer.Wait()
	}
}

// blocks returns a text in pieces of whole lines. It decompresses a file whose name ends in .gz.
func blocks(path string, hasHeader bool) iter.Seq[[]byte] {
	const blockBytes = 256 << 10
	return func(yield func([]byte) bool) {
		file := must(os.Open(path))
		defer file.Close()
		text := bufio.NewReader(file)
		if strings.HasSuffix(path, ".gz") {
			text = bufio.NewReader(must(gzip.NewReader(text)))
		}
		if hasHeader {
			must(text.ReadBytes('\n'))
		}
		for {
			block := bytes.NewBuffer(make([]byte, 0, blockBytes+4<<10))
			must(block.ReadFrom(io.LimitReader(text, blockBytes)))
			rest, err := text.ReadBytes('\n')
			atEnd := errors.Is(err, io.EOF)
			if !atEnd {
				check(err)
			}
			if !yield(append(block.Bytes(), rest...)) || atEnd {
				return
			}
		}
	}
}

func readLines(path string) source[string] {
	return distribute(blocks(path, false), func(block []byte, emit func(string)) {
		for line := range strings.Lines(string(block)) {
			emit(strings.TrimSuffix(line, "\n"))
		}
	})
}

func readJSON[T any](path string) source[T] { return distribute(blocks(path, false), decodeJSON[T]) }

func decodeJSON[T any](lines []byte, emit func(T)) {
	for line := range bytes.Lines(lines) {
		var record T
		check(json.Unmarshal(line, &record))
		emit(record)
	}
}

// readCSV reads a file with a header, whose fields have no line breaks.
func readCSV[T any](path string, parse func(fields []string) T) source[T] {
	return distribute(blocks(path, true), func(block []byte, emit func(T)) {
		reader := csv.NewReader(bytes.NewReader(block))
		reader.ReuseRecord = true
		for {
			fields, err := reader.Read()
			if errors.Is(err, io.EOF) {
				return
			}
			check(err)
			emit(parse(fields))
		}
	})
}

func integer(field string) int64 { return must(strconv.ParseInt(field, 10, 64)) }

func readParquet[T any](path string) source[T] {
	return func(visit func(int, T)) {
		file := must(os.Open(path))
		defer file.Close()
		groups := must(parquet.OpenFile(file, must(file.Stat()).Size())).RowGroups()
		distribute(slices.Values(groups), decodeRowGroup[T])(visit)
	}
}

func decodeRowGroup[T any](group parquet.RowGroup, emit func(T)) {
	reader := parquet.NewGenericRowGroupReader[T](group)
	defer reader.Close()
	records := make([]T, 64)
	for {
		clear(records) // otherwise the reader would reuse the slices of records that are kept
		n, err := reader.Read(records)
		for _, record := range records[:n] {
			emit(record)
		}
		if errors.Is(err, io.EOF) {
			return
		}
		check(err)
	}
}

// filesOf returns the paths of a directory's files.
func filesOf(dir string) iter.Seq[string] {
	return slices.Values(must(filepath.Glob(filepath.Join(dir, "*"))))
}
