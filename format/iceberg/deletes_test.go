package iceberg

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/table"
	"fletch/format/parquetio"
	"fletch/local"
)

func layoutOf(l exec.TableListing) (layout struct {
	Schema  table.Schema
	Deletes []table.Deletes
}) {
	must(0, json.Unmarshal([]byte(l.Layout), &layout))
	return layout
}

// deletesOf returns the delete files that are attached to each data file.
func deletesOf(l exec.TableListing) map[string][]string {
	out, layout := map[string][]string{}, layoutOf(l)
	for _, f := range l.Files {
		var d struct {
			Vector    *table.Vector
			Positions []table.DeleteFile
			Shared    []int
		}
		json.Unmarshal([]byte(f.Detail), &d)
		if out[f.Path] = nil; d.Vector != nil {
			out[f.Path] = []string{d.Vector.Location}
		}
		for _, i := range d.Shared {
			d.Positions = append(d.Positions, layout.Deletes[i].Files...)
		}
		for _, file := range d.Positions {
			out[f.Path] = append(out[f.Path], file.Location)
		}
	}
	return out
}

func TestDeleteScopes(t *testing.T) {
	l := newLake(t.TempDir(), column(2, "s", "string"))
	spec, other, voided := l.spec(by("identity", 2)), l.spec(by("truncate[9]", 2)), l.spec(by("void", 2))
	old := l.manifest(spec, object{"path": "/a", "p0": ""}, object{"path": "/null"}, object{"path": "/v", "p0": ""})
	l.commit("append", old)
	whole, cut := pair(filePathID, "/same.parquet"), pair(filePathID, "/")
	l.commit("overwrite", old,
		l.manifest(spec, object{"path": "/same.parquet", "p0": ""}, object{"path": "/later", "p0": "", "seq": 3}),
		l.manifest(other, object{"path": "/other", "p0": "", "seq": 1}),
		l.manifest(voided, object{"path": "all", "content": 2, "ids": []int{1}}),
		l.manifest(spec,
			object{"path": "eq", "content": 2, "p0": "", "ids": []int{1}},
			object{"path": "dv", "content": 1, "p0": "", "of": "/v", "format": "puffin", "length": 9},
			object{"path": "replaced", "content": 1, "p0": "", "of": "/v"},
			object{"path": "early", "content": 1, "p0": "", "of": "/later"},
			object{"path": "own", "content": 1, "p0": "", "lower": whole, "upper": whole},
			object{"path": "pos", "content": 1, "p0": "", "lower": cut, "upper": cut},
			object{"path": "gone", "content": 1, "p0": "", "status": deleted}))
	expect(t, fmt.Sprint(deletesOf(must(listing(l.save(), "", "")))),
		"map[/a:[pos eq all] /later:[] /null:[all] /other:[all] /same.parquet:[own pos] /v:[dv eq all]]")
}

// withRows writes the file of an entry, without field IDs.
func withRows[T any](t *testing.T, entry object, rows ...T) object {
	job, dir := engine.NewJob("write"), filepath.Join(t.TempDir(), "out")
	parquetio.Write(engine.Repartition(engine.FromSlice(job, rows), 1), dir)
	must(local.Run(t.Context(), job, local.Config{Quiet: true}))
	path := filepath.Join(dir, "part-00000.parquet")
	entry["path"], entry["size"] = path, must(os.Stat(path)).Size()
	return entry
}

// The key is nested and dropped, the partition's column is promoted and in no file, and the delete has statistics of another column.
func TestDeletesAfterEvolution(t *testing.T) {
	type key struct{ K string }
	type stored struct {
		N int32
		S key
	}
	l := newLake(t.TempDir(), column(2, "part", "long"), object{"id": 5, "name": "note", "type": "string", "initial-default": "none"})
	l.meta["schemas"] = append(l.meta["schemas"].([]object),
		object{"schema-id": 1, "fields": []object{column(3, "s", object{"type": "struct", "fields": []object{column(4, "k", "string")}})}})
	spec := l.spec(by("identity", 2))
	data := l.manifest(spec, withRows(t, object{"p0": int32(-7)}, stored{1, key{"x"}}, stored{2, key{"y"}}))
	l.commit("append", data)
	nine := pair(1, binaryOf(int64(9)))
	l.commit("delete", data, l.manifest(spec,
		withRows(t, object{"p0": int64(-7), "content": 2, "ids": []int{4}, "lower": nine, "upper": nine}, stored{9, key{"x"}})))
	read := func() string {
		return fmt.Sprint(local.Collect(t.Context(), Read[struct {
			ID, Part int64
			Note     string
		}](engine.NewJob("read"), l.save(), Where("id", "<", 5))))
	}
	expect(t, read(), "error: has no name mapping")
	l.meta["properties"] = object{"schema.name-mapping.default": `[{"field-id": 1, "names": ["n", "N"]},
		{"field-id": 3, "names": ["s", "S"], "fields": [{"field-id": 4, "names": ["k", "K"]}]}]`}
	expect(t, read(), "[{2 -7 none}] <nil>")
}
