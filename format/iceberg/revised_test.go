package iceberg

import (
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/table"
)

// Deletes that may apply to a file prevent the redo of its writer, and that of its readers.
func TestDeletesPreventRedos(t *testing.T) {
	const own = "the file's location"
	for name, c := range map[string]struct {
		deletes object
		applies bool
	}{
		"its positions":              {object{"content": 1, "p0": 1, "of": own}, true},
		"its vector":                 {object{"content": 1, "p0": 1, "of": own, "format": "puffin", "length": 9}, true},
		"positions of its partition": {object{"content": 1, "p0": 1}, true},
		"keys of its partition":      {object{"content": 2, "p0": 1, "ids": []int{1}}, true},
		"positions of another file":  {object{"content": 1, "p0": 1, "of": "/other"}, false},
		"keys of another partition":  {object{"content": 2, "p0": 2, "ids": []int{1}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t.TempDir())
			spec, file := l.spec(by("identity", 1)), l.put("rows", "PAR1")
			data := l.manifest(spec, object{"path": file, "size": 4, "p0": 1})
			l.commit("append", data)
			if c.deletes["path"] = "/deletes"; c.deletes["of"] == own {
				c.deletes["of"] = file
			}
			l.commit("delete", data, l.manifest(spec, c.deletes))

			h := &head{scan: newScan(must(selection{}.view([]byte(l.text()), "")), new(table.Scan))}
			if found := must(h.LiveFiles(t.Context())); found[0].HasDeletes != c.applies {
				t.Errorf("the writer finds %+v", found)
			}
			want, request := file, exec.TableRequest{Name: l.save(), At: "snapshot 1 of u", Revised: true}
			if c.applies {
				want = "error: snapshot 2 (delete) may have changed"
			}
			source := Read[idRow](engine.NewJob("list"), request.Name, OnlyNewRows()).Job().Program()[0]
			expect(t, planned(source.ListTable(t.Context(), request)), want)
		})
	}
}
