package jsonio

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/format/internal/lines"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// numbered fits every object, so an inner one that is taken for a record shows up. Those have the number 0.
type numbered struct{ N batch.Optional[int] }

// outcome is what reading a text with quarantine gives.
type outcome struct {
	numbers     []int
	quarantined []string
	err         string
}

// readCut reads a text as ranges that end at the cuts.
func readCut(t *testing.T, text string, chunk int, path []string, cuts ...int) (out outcome) {
	t.Helper()
	in := storagetest.Put("cut", []byte(text))
	in.Plain, in.Length = true, 0
	var ranges []plan.FileRange
	for _, cut := range append(cuts, len(text)) {
		in.Offset += in.Length
		in.Length = int64(cut) - in.Offset
		ranges = append(ranges, in)
	}
	s := newTest()
	s.chunk, s.path = chunk, path
	s.reject = func(_ string, _ int64, record []byte, _ error) (bool, error) {
		out.quarantined = append(out.quarantined, string(record))
		return true, nil
	}
	rows, _, err := readFiles[numbered](t, s, ranges...)
	if err != nil {
		return outcome{err: err.Error()}
	}
	for _, row := range rows {
		out.numbers = append(out.numbers, row.N.Value)
	}
	return out
}

// everyCut checks that a text gives the same, wherever it is cut into ranges and chunks.
func everyCut(t *testing.T, text string, path []string, want outcome) {
	t.Helper()
	for cut := range len(text) + 1 {
		chunk := []int{1, 5, 23, lines.ChunkBytes}[cut%4]
		if got := readCut(t, text, chunk, path, cut, min(cut+cut%7, len(text))); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s\ncut at %d, chunks of %d:\n got %#v\nwant %#v", text, cut, chunk, got, want)
		}
	}
}

func line(n int) string {
	return fmt.Sprintf(`{"s":"}{\",","in":[{"N":0},{"N":0}],"o":{"N":0},"N":%d}`, n)
}

func indented(n int, indent string) string {
	var b bytes.Buffer
	json.Indent(&b, []byte(line(n)), "", indent)
	return b.String()
}

func TestMixedForms(t *testing.T) {
	forms := []string{
		line(1) + "\n" + line(2) + "\n",
		line(1) + line(2),
		line(1) + ", " + line(2) + ",\r\n",
		indented(1, "  ") + "\n" + indented(2, "\t") + "\n",
		indented(1, "") + "\r\n\r\n" + indented(2, ""),
		" " + line(1) + strings.Repeat(" \n", lines.BeforeBytes) + line(2) + "\n",
		"{\"in\":[\n{\"N\":0},\n{\"N\":0}\n],\"N\":1}\n{ \"o\":\n{\"N\":0}\n, \"N\":2\n}\n",
	}
	for i, first := range forms {
		everyCut(t, "\xef\xbb\xbf"+line(3)+"\n"+first+forms[(i+3)%len(forms)], nil, outcome{numbers: []int{3, 1, 2, 1, 2}})
		everyCut(t, first, nil, outcome{numbers: []int{1, 2}})
	}
}

// A line that was cut off at any byte is one failed record, also as the first or the last one, or before another such line.
func TestBrokenLines(t *testing.T) {
	for n := 1; n < len(line(9)); n++ {
		broken := line(9)[:n]
		bad := strings.TrimRight(broken, ",")
		text := strings.Join([]string{broken, line(1), line(2), broken, broken, line(3), broken, line(4)}, "\n")
		want := outcome{numbers: []int{1, 2, 3, 4}, quarantined: []string{bad, bad, bad, bad}}
		for _, text := range []string{text, strings.ReplaceAll("\n"+text, "\n", "\r\n  ")} {
			for _, chunk := range []int{1, lines.ChunkBytes} {
				if got := readCut(t, text, chunk, nil, 4*n); !reflect.DeepEqual(got, want) {
					t.Fatalf("%s\n got %#v", text, got)
				}
			}
		}
	}
	for _, bad := range []string{"[INFO] started:", `{"N":0} and more`, `{"N":0}}`, `0},{"N":0}]}`, `{"s":"a{"N":0}`, `,"o":{"N":0}}`, `[{"N":0}]`, "}"} {
		everyCut(t, line(1)+"\n"+bad+"\n"+line(2)+"\n", nil, outcome{numbers: []int{1, 2}, quarantined: []string{bad}})
	}
	everyCut(t, line(1)+`{"N":x,"o":{"N":0}}`+line(2), nil, outcome{numbers: []int{1, 2}, quarantined: []string{`{"N":x,"o":{"N":0}}`}})
}

// An indented record that lacks a byte, or its end, costs neither of its neighbours, and none of its inner objects becomes a record.
func TestBrokenIndented(t *testing.T) {
	whole := indented(9, "  ")
	for n := 1; n < len(whole); n++ {
		for _, broken := range []string{whole[:n], whole[:n] + whole[n+1:]} {
			text := line(1) + "\n" + broken + "\n" + indented(2, "  ") + "\n" + line(3)
			got := readCut(t, text, 1+n%9, nil, len(line(1))+n)
			if numbers := slices.DeleteFunc(got.numbers, func(n int) bool { return n == 9 }); !slices.Equal(numbers, []int{1, 2, 3}) && !json.Valid([]byte(broken)) {
				t.Fatalf("%s\n got %#v", text, got)
			}
		}
	}
	for _, bad := range []string{strings.Replace(indented(9, ""), "9", "x", 1), "{\"in\":[\n{\"N\":0},\n{\"N\":0}\n],x}"} {
		everyCut(t, line(1)+"\n"+bad+"\n"+line(2), nil, outcome{numbers: []int{1, 2}, quarantined: []string{bad}})
	}
}

// Objects in one line may be of any size, also the first one, and the line may be much longer than a record may be.
func TestLongConcatenation(t *testing.T) {
	text := []byte(`{"User":"` + strings.Repeat("x", 600_000) + `"}` + strings.Repeat(`{"User":"a"}`, 200_000))
	for _, in := range []plan.FileRange{storagetest.Put("long", text), storagetest.Put("long.gz", storagetest.Zip(t, ".gz", text))} {
		if got, _, err := readFiles[event](t, newTest(), in); err != nil || len(got) != 200_001 {
			t.Errorf("%s: %d records, error %v", in.Path, len(got), err)
		}
	}
}

// FuzzRanges checks that neither ranges nor chunks change what is read, and that valid objects are read as encoding/json finds them.
func FuzzRanges(f *testing.F) {
	f.Add(line(1)+"\n"+indented(2, " ")+line(3)+"\n{\"N\":\n"+line(4), uint16(70), uint8(3), false)
	f.Add("["+line(1)+",x,"+line(2)+"]\n", uint16(9), uint8(0), false)
	f.Add(`{"a":1,"in":[{"o":[{"N":1}]},null]} {"in":{"o":null}}`, uint16(9), uint8(1), true)
	f.Fuzz(func(t *testing.T, text string, cut uint16, chunk uint8, wrapped bool) {
		var path []string
		if wrapped {
			path = []string{"in", "o"}
		}
		want := readCut(t, text, lines.ChunkBytes, path)
		got := readCut(t, text, int(chunk)+1, path, int(cut)%(len(text)+1))
		if (got.err == "") != (want.err == "") || got.err == "" && !reflect.DeepEqual(got, want) {
			t.Fatalf("got %#v\nwant %#v", got, want)
		}
		objects := 0
		for d := json.NewDecoder(strings.NewReader(text)); !wrapped; objects++ {
			var value json.RawMessage
			if err := d.Decode(&value); err == io.EOF {
				if len(got.numbers)+len(got.quarantined) != objects {
					t.Fatalf("%d objects, got %#v", objects, got)
				}
				return
			} else if err != nil || value[0] != '{' {
				return
			}
		}
	})
}
