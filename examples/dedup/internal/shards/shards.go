// Package shards generates a crawl with known duplicates: gzipped shards in the directories wet and json.
//
// A document's URL is https://FAMILY.example/KIND/NUMBER. Only documents of the same family are similar, so a checker need not compare all
// pairs. The kind is original, copy, edit, or the reason for which the example rejects the document.
package shards

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/gzip"
)

// Config describes a crawl.
type Config struct {
	Bytes   int // of all texts, roughly. The largest have a twentieth of this, up to 10 MB
	Seed    uint64
	Damaged bool // the first shard of each format is truncated, and the second has a bad record
}

// Write makes the directory dir, and writes the shards into it.
func Write(dir string, c Config) (err error) {
	for _, name := range []string{"", "wet", "json"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			return err
		}
	}
	all := make([]*shard, min(max(c.Bytes/125e6, 1), 128)*4)
	for i := range all {
		if all[i], err = create(dir, i); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, all[i].close(c.Damaged && i < 2)) }()
	}
	if c.Damaged {
		if err := errors.Join(all[2].add("https://latin1.example/encoding/0", "caf\xe9"), all[3].write("{\"url\": oops}\n")); err != nil {
			return err
		}
	}
	a := newAuthor(c.Seed)
	for url, text := range a.documents(c.Bytes) {
		if err := all[a.IntN(len(all))].add(url, text); err != nil {
			return err
		}
	}
	return nil
}

type shard struct {
	file            *os.File
	buffer          *bufio.Writer
	zip             *gzip.Writer
	isWET           bool
	number, records int
}

func create(dir string, number int) (*shard, error) {
	name := []string{"wet/%05d.warc.wet.gz", "json/%05d.jsonl.gz"}[number%2]
	file, err := os.Create(filepath.Join(dir, fmt.Sprintf(name, number/2)))
	if err != nil {
		return nil, err
	}
	buffer := bufio.NewWriterSize(file, 64<<10)
	return &shard{file: file, buffer: buffer, zip: gzip.NewWriter(buffer), isWET: number%2 == 0, number: number}, nil
}

func (s *shard) add(url, text string) error {
	const date = "2026-05-04T08:15:00Z"
	s.records++
	id := fmt.Sprintf("urn:uuid:%08x-0000-4000-8000-%012x", s.number, s.records)
	if !s.isWET {
		return json.NewEncoder(s.zip).Encode(map[string]string{"id": id, "url": url, "date": date, "text": text})
	}
	if s.records > 1 { // as in Common Crawl, each record is a gzip member
		if err := s.zip.Close(); err != nil {
			return err
		}
		s.zip.Reset(s.buffer)
	}
	return s.write(fmt.Sprintf("WARC/1.0\r\nWARC-Type: conversion\r\nWARC-Target-URI: %s\r\nWARC-Date: %s\r\nWARC-Record-ID: <%s>\r\n"+
		"Content-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s\r\n\r\n", url, date, id, len(text), text))
}

func (s *shard) write(text string) error {
	_, err := s.zip.Write([]byte(text))
	return err
}

func (s *shard) close(truncate bool) (err error) {
	defer func() { err = errors.Join(err, s.file.Close()) }()
	if err := errors.Join(s.zip.Close(), s.buffer.Flush()); err != nil || !truncate {
		return err
	}
	info, err := s.file.Stat()
	if err != nil {
		return err
	}
	return s.file.Truncate(max(info.Size()-50, 0))
}
