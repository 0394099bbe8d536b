//go:build integration

package duck

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// newFile writes a file and returns its path.
func newFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// rowsOf returns the result of a query: the header and the sorted rows.
func rowsOf(t *testing.T, query string) []string {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	output := filepath.Join(t.TempDir(), "it's")
	if err := Copy(context.Background(), query, Config{Output: output, Cores: 2, Memory: "200MB"}); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(os.TempDir()); err != nil || len(left) > 0 {
		t.Errorf("temporary files are left: %v, %v", left, err)
	}
	files, err := filepath.Glob(filepath.Join(output, "*.csv"))
	if err != nil || len(files) == 0 {
		t.Fatalf("files %v, %v", files, err)
	}
	var header string
	var rows []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		header, rows = lines[0], append(rows, lines[1:]...)
	}
	slices.Sort(rows)
	return append([]string{header}, rows...)
}

func TestJoin(t *testing.T) {
	table := func(csv string) string {
		file := filepath.Join(t.TempDir(), "table.parquet")
		if err := Convert(t.Context(), newFile(t, "table.csv", csv), Config{Output: file, Cores: 1}); err != nil {
			t.Fatal(err)
		}
		return file
	}
	x := table("id1,id2,id3,id4,id5,id6,v1\n1,10,5,id1,id10,id5,0.5\n1,11,6,id1,id11,id6,1\n")
	y := table("id1,id2,id3,id4,id5,id6,v2\n3,12,7,id3,id12,id7,8\n3,13,5,id3,id13,id5,99.5\n")
	want := []string{
		"id1,id2,id3,id4,id5,id6,v1,y_id1,y_id2,y_id4,y_id5,y_id6,v2",
		"1,10,5,id1,id10,id5,0.5,3,13,id3,id13,id5,99.5",
	}
	if got := rowsOf(t, Join(x, y)); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
