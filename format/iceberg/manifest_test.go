package iceberg

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/avro/ocf"

	"fletch/format/internal/table"
)

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		file, manifest, snapshot, meta object
		want                           string
	}{
		{meta: object{"format-version": 4, "schemas": 1}, want: "format version 4"},
		{meta: object{"current-schema-id": 4}, want: "lacks schema 4"},
		{snapshot: object{"key-id": "k"}, want: "encryption"},
		{snapshot: object{"manifest-list": nil}, want: "no manifest list"},
		{manifest: object{"key": "k"}, want: "encryption"},
		{manifest: object{"content": 2}, want: "unknown content 2"},
		{manifest: object{"spec": 2}, want: "partition spec 2"},
		{file: object{"key": "k"}, want: "encryption"},
		{file: object{"format": "orc"}, want: "format ORC"},
		{file: object{"format": "avro", "content": 1}, want: "format AVRO"},
		{file: object{"status": 3}, manifest: object{"added": 1}, want: "unknown status 3"},
		{file: object{"content": 3}, want: "unexpected content 3"},
		{file: object{"content": 2}, want: "no equality_ids"},
		{file: object{"content": 2, "ids": []int{7}}, want: "compare field 7"},
		{file: object{"content": 1, "status": existing}, want: "no sequence number"},
		{file: object{"content": 1, "format": "puffin"}, want: "lacks its data file"},
		{file: object{"content": 1, "format": "puffin", "of": "/a", "length": 9}, want: "two deletion vectors"},
		{file: object{"of": strings.Repeat("a", maxRecordBytes)}, want: "a record exceeds"},
	} {
		l, file := newLake(t.TempDir()), object{"path": "/a"}
		maps.Copy(file, c.file)
		m := l.manifest(0, file, file)
		maps.Copy(m, c.manifest)
		maps.Copy(l.commit("append", m), c.snapshot)
		maps.Copy(l.meta, c.meta)
		expect(t, l.plan(), "error: "+c.want)
	}
}

func TestTruncation(t *testing.T) {
	l := newLake(t.TempDir())
	counted, uncounted := l.manifest(0, object{"path": "/a"}, object{"path": "/b"}), l.manifest(0, object{"path": "/c"})
	delete(uncounted, "added")
	s := l.commit("append", l.manifest(0, object{"path": "/d", "content": 1}), counted, uncounted, l.manifest(0, object{"path": "/e", "content": 1}))
	cut := func(path string) {
		expect(t, l.plan(), "/a /b /c")
		whole := must(os.ReadFile(path))
		blocks := must(parseContainer(whole, new(avroSchemas[struct{}]))).blocks
		for n := len(whole) - 1; n > len(whole)-len(blocks)-20; n-- {
			if n%16 == 0 || string(whole[n-16:n]) == string(whole[len(whole)-16:]) {
				os.Truncate(path, int64(n))
				expect(t, l.plan(), "error: "+path+" is damaged")
			}
		}
		os.WriteFile(path, whole, 0o644)
	}
	cut(counted["path"].(string))
	cut(uncounted["path"].(string))
	s["summary"] = object{"total-delete-files": "2"}
	cut(s["manifest-list"].(string))
	s = l.commit("append", counted, uncounted)
	s["summary"] = object{"total-data-files": "3"}
	cut(s["manifest-list"].(string))
}

func TestUnsignedSnapshotID(t *testing.T) {
	l, id := newLake(t.TempDir()), uint64(1<<63+1)
	l.commit("append", l.manifest(0, object{"path": "/a"}))["snapshot-id"] = id
	l.meta["current-snapshot-id"] = id
	expect(t, l.plan(), "/a")
}

func TestMiscountedTotals(t *testing.T) {
	l := newLake(t.TempDir())
	m := l.manifest(0, object{"path": "/a"})
	l.commit("append", m)
	for _, operation := range []string{"overwrite", "append"} {
		l.commit(operation, m)["summary"] = object{"operation": operation, "total-data-files": "2"}
		expect(t, l.plan(), "error: 1 of the snapshot's 2 data files: restore the file, or read it as it is with")
		got, err := listing(l.save(), "", "", AllowMismatch())
		if expect(t, planned(got, err), "/a"); len(got.Warnings) != 1 {
			t.Errorf("%s: the warnings are %q", operation, got.Warnings)
		}
	}
}

func TestVersion1WithEachCodec(t *testing.T) {
	for _, codec := range []ocf.Codec{ocf.DeflateCodec(1), ocf.SnappyCodec(), ocf.MustZstdCodec(nil, nil)} {
		l := newLake(t.TempDir())
		l.avro = append(l.avro, ocf.WithCodec(codec))
		m := l.manifest(l.spec(by("identity", 1)), object{"path": "/a", "p0": 1}, object{"path": "/b", "p0": 2}, object{"path": "/c", "p0": 3})
		name := l.put("v1.metadata.json", toJSON(object{
			"format-version": 1, "schema": l.meta["schemas"].([]object)[0], "partition-spec": l.specs[1]["fields"],
			"current-snapshot-id": 1, "snapshots": []object{{"snapshot-id": 1, "manifests": []any{m["path"]}}},
		}))
		expect(t, planned(listing(name, "", "", Where("id", "!=", 2))), "/a /c")
	}
}

func TestAvroSchemas(t *testing.T) {
	type target struct {
		N int64 `iceberg:"1 n required"`
	}
	n := object{"name": "n", "type": object{"type": "int", "logicalType": "date"}}
	doubling := []object{n, optional(2, "x", record("r0"))}
	for i := range 40 {
		inner := optional(2, "x", fmt.Sprint("space.r", i))
		doubling = append(doubling, optional(2, "x", record(fmt.Sprint("r", i+1), inner, inner)))
	}
	for want, fields := range map[string][]object{
		"<nil>": doubling[:4], "error: too many": doubling, "error: lacks the field n": nil,
		"error: unexpected array": {n, optional(2, "x", arrayOf(arrayOf("null")))}, "error: unknown type": {n, optional(2, "x", "top")},
	} {
		_, err := new(avroSchemas[target]).of([]byte(toJSON(record("top", fields...))))
		expect(t, fmt.Sprint(err), want)
	}
}

func FuzzMetadata(f *testing.F) {
	f.Add(must(os.ReadFile("testdata/orders/metadata/v1.metadata.json")))
	f.Fuzz(func(t *testing.T, data []byte) {
		if v, err := (selection{}).view(data, ""); err == nil {
			s := newScan(v, &table.Scan{Since: v.position(1), Tested: v.schema.Fields})
			ended, end := context.WithCancel(t.Context()) // so that no file is opened
			end()
			s.appended(ended)
			for _, p := range v.Specs {
				s.spec(p.SpecID)
			}
		}
	})
}

func FuzzManifests(f *testing.F) {
	l := newLake(f.TempDir(), column(2, "d", "decimal(9,2)"))
	spec := l.spec(by("identity", 1), by("truncate[3]", 2))
	l.commit("append", l.manifest(spec, object{"path": "/a", "p0": 1, "p1": []byte{1}, "lower": pair(1, "abcd")}),
		l.manifest(spec, object{"path": "/b", "content": 2, "ids": []int{1}}))
	for _, path := range append(must(filepath.Glob(l.dir+"/*/*.avro")), must(filepath.Glob("testdata/*/*/*.avro"))...) {
		f.Add(must(os.ReadFile(path)))
	}
	v := must(selection{}.view([]byte(l.text()), ""))
	f.Fuzz(func(t *testing.T, data []byte) {
		s := newScan(v, new(table.Scan))
		s.parseList(t.Context(), data)
		s.parseManifest(t.Context(), &manifest{SpecID: new(int32(spec)), Content: ofDeletes}, data, s.addDeletes)
		s.parseManifest(t.Context(), &manifest{SpecID: new(int32(spec))}, data, s.addData)
		(&successor{head: &head{scan: s}}).parseEntries(t.Context(), &manifest{SpecID: new(int32(spec))}, data)
	})
}

// BenchmarkPlan lists 100,000 files that have statistics of 20 columns.
func BenchmarkPlan(b *testing.B) {
	l := newLake(b.TempDir())
	l.avro = []ocf.WriterOpt{ocf.WithCodec(ocf.DeflateCodec(1))}
	spec := l.spec(by("identity", 1))
	var manifests, files []object
	for i := range 100_000 {
		var counts, bounds []object
		for id := 1; id <= 20; id++ {
			counts, bounds = append(counts, pair(id, i*id)...), append(bounds, pair(id, binaryOf(int64(i*i*id)))...)
		}
		files = append(files, object{
			"path": fmt.Sprintf("%s/data/%080d.parquet", l.dir, i), "p0": i, "sizes": counts, "values": counts, "nulls": counts, "lower": bounds, "upper": bounds,
		})
		if len(files) == 1000 {
			manifests, files = append(manifests, l.manifest(spec, files...)), nil
		}
	}
	l.commit("append", manifests...)
	for name := l.save(); b.Loop(); {
		if n := len(must(listing(name, "", "", Where("id", ">=", 0))).Files); n != 100_000 {
			b.Fatalf("got %d files", n)
		}
	}
}
