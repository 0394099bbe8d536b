package jsonio_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/local"
)

type visit struct {
	ID    engine.Optional[int64]
	Day   engine.Optional[int64]
	Pages []struct{ URL engine.Optional[string] }
}

func TestAbsentFields(t *testing.T) {
	const (
		all   = `{"id":1,"day":null,"pages":[{"url":"a"}]}` + "\n"
		noDay = `{"id":1,"date":2,"pages":[]}` + "\n"
		day   = `no record has the field Day, so it is always empty; the input has "date", "id", "pages":`
	)
	split := strings.Repeat(" ", 4<<20) + "\n" // what follows is for another task
	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"null":             {map[string]string{"a": all}, nil},
		"empty":            {map[string]string{"a": "", "b": "[]"}, nil},
		"absent":           {map[string]string{"a": noDay}, []string{day}},
		"in another file":  {map[string]string{"a": noDay, "b": all}, nil},
		"in another split": {map[string]string{"a": noDay + split, "b": all}, nil},
		"empty splits":     {map[string]string{"a": noDay + split, "b": noDay}, []string{day}},
		"directory":        {map[string]string{"day=1/a": noDay}, nil},
		"nested":           {map[string]string{"a": `{"id":1,"day":1}` + split, "b": `{"pages":[{"uri\n":"a"}]}`}, []string{`Pages.URL, so it is always empty; the input has "uri\n" in Pages:`}},
		"names that vary": {map[string]string{"a": `{"id":1,"date":
2,"pages":[]}{"id":1,"z":2}`}, []string{`the input has "date", "z", "id", "pages":`}},
		"wrapper": {map[string]string{"a": `{"n":1,"visits":[` + all + `]}`}, []string{`the input has "n", "visits"`, "field ID,", `jsonio.RecordsAt("visits")`}},
	} {
		dir := t.TempDir()
		for name, text := range c.files {
			path := filepath.Join(dir, name)
			os.MkdirAll(filepath.Dir(path), 0o777)
			if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		job := engine.NewJob("visits") // a sort reads its source twice, first as a sample
		jsonio.Write(engine.SortBy(jsonio.Read[visit](job, dir), engine.Asc(func(v visit) int64 { return v.ID.Value })), t.TempDir()+"/out")
		done, err := local.Run(t.Context(), job, local.Config{})
		if err != nil || len(done.Warnings) != len(c.want) || len(done.Counters) > 0 {
			t.Fatalf("%s: warnings %q, counters %v, %v", name, done.Warnings, done.Counters, err)
		}
		for i, text := range done.Warnings {
			if !strings.Contains(text, c.want[i]) || !strings.HasPrefix(text, "jsonio.Read (") {
				t.Errorf("%s: got %s, want %s", name, text, c.want[i])
			}
		}
	}
}
