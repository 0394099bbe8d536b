package mask

import (
	"slices"
	"strings"
	"testing"
)

func TestWriterInPieces(t *testing.T) {
	const key = "Mv5xW2kp9R/v+hT4"
	m := New([]string{"KEY=" + key, "PIN=p@ss1"})
	text := "a " + key + key + " b\n" + key[:9] + ", p@ss1\xff\x00\nMv5, and at the end " + key[:5]
	for size := 1; size <= len(text); size++ {
		var out strings.Builder
		w := m.Writer(&out)
		for piece := range slices.Chunk([]byte(text), size) {
			w.Write(piece)
		}
		if w.Flush(); out.String() != "a *** b\n***, ***\xff\x00\nMv5, and at the end Mv5xW" {
			t.Errorf("in pieces of %d bytes: %q", size, out.String())
		}
	}
}

func TestWriterShowsPrompt(t *testing.T) {
	var out strings.Builder
	const prompt = "Remove them? [yes/no] "
	if New([]string{"KEY=yes-Mv5xW2kp9R"}).Writer(&out).Write([]byte(prompt)); out.String() != prompt {
		t.Errorf("it shows %q", out.String())
	}
}
