package consumed

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/files/manifest"
	_ "fletch/test/seed" // seeds rapid
)

// apply commits entries as a job does.
func apply(t rapid.TB, old []byte, m manifest.Manifest, entries ...Entry) ([]byte, manifest.Manifest) {
	t.Helper()
	c, err := ChangeFor((&Change{Base: BaseOf(m), Extends: m.Consumed != nil, Entries: entries}).Encode(), m)
	var next bytes.Buffer
	if err == nil {
		m.Consumed, err = c.Apply(&next, manifest.ConsumedName, "job", bytes.NewReader(old), m)
	}
	if err != nil {
		t.Fatal(err)
	}
	return next.Bytes(), m
}

// Outputs keep their lists for years, so these bytes never change. They were computed with another implementation of SHA-256.
func TestFormat(t *testing.T) {
	list, m := apply(t, nil, manifest.Manifest{}, EntryOf("/in/b", 3, []byte("v")), EntryOf("/in/a", 0, nil))
	if got, want := string(list[:16])+hex.EncodeToString(list[16:]), "fletch-consumed\x01"+"4d67c533e1d87291566cb6fdaf5570f5a21e9638042dd30ded12f16be943d345"; got != want {
		t.Errorf("the list is %q, want %q", got, want)
	}
	if d := m.Consumed; d.Format != 3 || d.Rows != 2 || d.Bytes != 48 || d.Sum() != crc32.Checksum(list, crc32.MakeTable(crc32.Castagnoli)) {
		t.Errorf("it is described as %+v", d)
	}
}

// A list behaves like a map, whatever changes have made it.
func TestLikeMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const names = 3 * readBlocks * blockEntries / 2
		entry := func(name, size int) Entry { return EntryOf(fmt.Sprint(name), int64(size), nil) }
		sizes := map[int]int{}
		var list []byte
		var m manifest.Manifest
		for range rapid.IntRange(1, 4).Draw(t, "jobs") {
			first, size, added := rapid.IntRange(0, names).Draw(t, "first"), rapid.IntRange(0, 1).Draw(t, "size"), map[int]Entry{}
			for name := range rapid.IntRange(0, names-first).Draw(t, "files") {
				sizes[first+name], added[first+name] = size, entry(first+name, size)
			}
			list, m = apply(t, list, m, slices.Collect(maps.Values(added))...)
		}
		l, err := Open(bytes.NewReader(list), m.Consumed)
		if err != nil || l.Len() != int64(len(sizes)) {
			t.Fatalf("%+v, %v", l, err)
		}
		taken := map[int64]bool{}
		var queries []Query
		for name := range names {
			queries = append(queries, Query{Entry: entry(name, 1), Index: name})
		}
		for some := range slices.Chunk(queries, rapid.IntRange(1, names).Draw(t, "batch")) {
			if err := l.FindAll(some); err != nil {
				t.Fatal(err)
			}
		}
		for _, q := range queries {
			if size, has := sizes[q.Index]; has != (q.Position >= 0) || q.Same != (size == 1) || taken[q.Position] || q.Position >= l.Len() {
				t.Fatalf("%+v", q)
			}
			taken[q.Position] = q.Position >= 0
		}
	})
}

// No changed bit and no other length goes unnoticed, in a list or in a change.
func TestDamage(t *testing.T) {
	entries := []Entry{EntryOf("a", 1, nil), EntryOf("b", 1, nil), EntryOf("c", 1, nil)}
	damaged := func(text []byte) (all [][]byte) {
		for i := range text {
			flipped := bytes.Clone(text)
			flipped[i] ^= 1 << (i % 8)
			all = append(all, flipped, text[:max(i, 1)])
		}
		return append(all, append(bytes.Clone(text), 0), slices.Concat(text, bytes.Repeat([]byte{255}, entryBytes)))
	}
	list, m := apply(t, nil, manifest.Manifest{}, entries...)
	for _, text := range damaged(list) {
		_, opened := Open(bytes.NewReader(text), m.Consumed)
		_, applied := (&Change{Extends: true}).Apply(new(bytes.Buffer), manifest.ConsumedName, "job", bytes.NewReader(text), m)
		if !errors.Is(opened, ErrDamaged) || !errors.Is(applied, ErrDamaged) {
			t.Errorf("list %x: %v; %v", text, opened, applied)
		}
	}
	for _, text := range damaged([]byte((&Change{Entries: entries}).Encode())) {
		if _, err := decode(string(text)); err == nil {
			t.Errorf("change %x is accepted", text)
		}
	}
}

func TestDescriptions(t *testing.T) {
	for name, change := range map[string]func(*manifest.Consumed){
		"outside": func(d *manifest.Consumed) { d.Name = ".consumed-/../../secret" },
		"part":    func(d *manifest.Consumed) { d.Name = "part-00000.csv" },
		"rows":    func(d *manifest.Consumed) { d.Rows = 1 << 60 },
		"size":    func(d *manifest.Consumed) { d.Rows, d.Bytes = -1, 0 },
		"format":  func(d *manifest.Consumed) { d.Format = 0 },
	} {
		_, m := apply(t, nil, manifest.Manifest{})
		if change(m.Consumed); !errors.Is(Check(m.Consumed), ErrDamaged) {
			t.Errorf("%s: %+v is accepted", name, m.Consumed)
		}
	}
	_, m := apply(t, nil, manifest.Manifest{})
	m.Consumed.Format = format + 1
	if _, err := (Output{Manifest: m}).List(); err == nil || !strings.Contains(err.Error(), "later release") {
		t.Errorf("adopting gives up a list in a later format: %v", err)
	}
}

// FuzzDecode takes bytes for a change and for a list. It adds the right checksums, or it would never get past them.
func FuzzDecode(f *testing.F) {
	entries := []Entry{EntryOf("a", 1, nil), EntryOf("b", 1, nil)}
	list, _ := apply(f, nil, manifest.Manifest{}, entries...)
	change := (&Change{Extends: true, Entries: entries[:1]}).Encode()
	f.Add([]byte(change[:len(change)-sumBytes]), list)
	f.Fuzz(func(t *testing.T, change, list []byte) {
		text := string(binary.BigEndian.AppendUint32(bytes.Clone(change), crc32.Checksum(change, castagnoli)))
		c, err := decode(text)
		if err != nil {
			return
		}
		if c.Encode() != text {
			t.Fatalf("%+v is encoded differently", c)
		}
		m := manifest.Manifest{Consumed: &manifest.Consumed{Format: format,
			Name: manifest.ConsumedName, Rows: int64(len(list)/entryBytes - 1), Bytes: int64(len(list)), CRC32C: fmt.Sprintf("%08x", crc32.Checksum(list, castagnoli))}}
		var next bytes.Buffer
		d, err := c.Apply(&next, manifest.ConsumedName, "job", bytes.NewReader(list), m)
		if err != nil {
			return
		}
		l, err := Open(bytes.NewReader(next.Bytes()), d)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range c.Entries {
			if _, same, err := l.Find(e); !same {
				t.Fatalf("%x is missing: %v", e, err)
			}
		}
	})
}
