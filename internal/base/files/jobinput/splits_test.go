package jobinput_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/files/content"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

// TestCutAsTheSourceSays cuts one large file, whose content and name say something else, in each way.
func TestCutAsTheSourceSays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data.gz")
	must(t, os.WriteFile(path, nil, 0o666))
	must(t, os.Truncate(path, 100<<20))
	for cut, want := range map[plan.Cut]plan.FileRange{
		plan.CutText:   {Whole: true},
		plan.CutBlocks: {Blocks: true},
		plan.CutNever:  {Whole: true},
	} {
		g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: &plan.Input{Patterns: []string{path}, Cut: cut}}}}
		all, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
		if err != nil {
			t.Fatal(err)
		}
		splits, ranges := all[0], 1
		if cut == plan.CutBlocks {
			ranges = listing.WantedSplits
		}
		if f := splits[0].Files[0]; len(splits) != ranges || f.Whole != want.Whole || f.Blocks != want.Blocks || f.Plain {
			t.Errorf("cut %d: %d splits, the first is %+v", cut, len(splits), f)
		}
		if cut != plan.CutText && splits[0].Bytes != 100<<20/int64(ranges) {
			t.Errorf("cut %d: the first split has %d bytes: only a compressed text is larger than its file", cut, splits[0].Bytes)
		}
	}
}

// TestCutMultiline does not cut a text whose first record goes over several lines, if the source says that there may be such texts.
func TestCutMultiline(t *testing.T) {
	for text, isCut := range map[string]bool{"[\n{},\n": false, " [{},{},\n": false, "{\n\"a\": [\n": false, "{\"a\": 1}\n{\n": true} {
		path := filepath.Join(t.TempDir(), "data.json")
		must(t, os.WriteFile(path, []byte(text+strings.Repeat("{\"a\": 1}\n", content.HeadBytes)), 0o666))
		must(t, os.Truncate(path, 100<<20))
		for _, multiline := range []bool{false, true} {
			g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: &plan.Input{Patterns: []string{path}, Multiline: multiline}}}}
			all, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
			if err != nil {
				t.Fatal(err)
			}
			if f := all[0][0].Files[0]; (len(all[0]) > 1) != (isCut || !multiline) || !f.Plain || f.Whole {
				t.Errorf("%q, multiline %v: %d splits, the first is %+v", text, multiline, len(all[0]), f)
			}
		}
	}
}
