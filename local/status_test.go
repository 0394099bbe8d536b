package local

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
)

func TestParseStatus(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       Status
	}{
		{"nothing", "", Status{}},
		{"running", "output \"/a b\"\noutput \"/c\\n\"\n", Status{Outputs: []string{"/a b", "/c\n"}}},
		{"done", "output \"/a\"\nended 0\n", Status{Outputs: []string{"/a"}, Ended: true}},
		{"publishing", "output \"/a\"\npublishing words-1f\n", Status{Outputs: []string{"/a"}, Publishing: "words-1f"}},
		{"failed", "ended 1\n", Status{Ended: true, Code: ExitFailed}},
		{"cut in a path", "output \"/a\"\noutput \"/b", Status{Outputs: []string{"/a"}}},
		{"cut in a code", "ended 13", Status{}},
		{"of a stranger", "hello\nended well\n", Status{}},
	} {
		if got := ParseStatus(c.text); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

// TestStatusNamesJob follows the advice of fletch run: the ID that the process reports is in the manifest.
func TestStatusNamesJob(t *testing.T) {
	dir, job := t.TempDir(), engine.NewJob("words")
	file, err := os.Create(dir + "/status")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	textio.Write(engine.FromSlice(job, []string{"line"}), dir+"/out")
	if _, err := Run(t.Context(), job, Config{status: status{file: file}}); err != nil {
		t.Fatal(err)
	}
	reported, _ := os.ReadFile(file.Name())
	manifest, _ := os.ReadFile(dir + "/out/_SUCCESS")
	if id := ParseStatus(string(reported)).Publishing; id == "" || !strings.Contains(string(manifest), id) {
		t.Errorf("reported %q, but the manifest is %s", reported, manifest)
	}
}
