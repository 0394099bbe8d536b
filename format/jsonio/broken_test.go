package jsonio

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/format/internal/lines"
)

func TestBrokenNeighbours(t *testing.T) {
	check := func(text, bad string, numbers ...int) {
		t.Run("", func(t *testing.T) { everyCut(t, text, nil, outcome{numbers: numbers, quarantined: []string{bad}}) })
	}
	for _, form := range []string{"{\n  \"N\": %v\n}", "{\n\"N\": %v\n}", `{"N":%v}`} {
		one, two, bad := fmt.Sprintf(form, 1), fmt.Sprintf(form, 2), fmt.Sprintf(form, "x")
		for _, join := range []string{"", ",", ", ", ",\n"} {
			check(bad+join+one+join+two, bad, 1, 2)
			check(one+join+bad+join+two, bad, 1, 2)
		}
		for _, stray := range []string{"}", "]", "\x00", "\x00\x00\x00", `"`, "{"} {
			check(one+two+stray+one+two, stray, 1, 2, 1, 2)
			check(one+stray+two, stray, 1, 2)
			check(one+two+stray, stray, 1, 2)
		}
	}
	for _, bad := range []string{
		`[INFO] {"N":7}`, `12:00 ERROR [main] {"user":"x"}`, `[ts] [INFO] [main] msg`, `[123] {"N":7}`, `# {"N":7}`,
		`got [{"N":7},{"N":8}]`, `{"N":7} and {"N":8}`, `{"N":0},{"N":0}],"N":5}`, `{"N":0},{"N":0}]}`,
		`{"in":[{"N":0}{"N":0}{"N":0}]}`, `{"N":1,"in":[{"N":7,"v":nan},{"N":8},{"N":9,"v":nan}]}`,
	} {
		check(line(1)+"\n"+bad+"\n"+line(2), bad, 1, 2)
		check(indented(1, " ")+"\n"+bad+"\n"+line(2), bad, 1, 2)
	}
	for _, bad := range []string{`WARN retry {"N":7} {"N":8}`, `12:00 sent {"N":7}{"N":8}`, `diff: {"N":7}, {"N":8}`} {
		check(line(1)+"\n"+bad+"\n"+line(2), bad, 1, 2)
	}
	everyCut(t, `{"N":x}{"N":y}{"N":1}`, nil, outcome{numbers: []int{1}, quarantined: []string{`{"N":x}`, `{"N":y}`}})
}

// Neither the size of a broken record's array nor that of the text after the record changes where it ends.
func TestBrokenAndLong(t *testing.T) {
	many := strings.Repeat(`,{"N":1}`, 20_000)
	for text, rows := range map[string]int{
		`{"in":[{"N":x}` + many + "]}\n" + line(1):               1,
		`{"o":{"N":0},` + strings.Repeat("\n"+line(1)+",", 30e3): 30_000,
		`{"N":x}` + strings.Repeat(many, 8):                      160_000,
		`{"N":1}{"s":"a}` + strings.Repeat(line(1), 30e3):        30_001,
	} {
		if got := readCut(t, text, 4096, nil); len(got.numbers) != rows || len(got.quarantined) != 1 {
			t.Errorf("%.40s: %d rows, %d failed records, error %q", text, len(got.numbers), len(got.quarantined), got.err)
		}
	}
}

func TestAmbiguous(t *testing.T) {
	for _, text := range []string{
		`{"N":1}{"o":{"N":2}{"N":3}`,             // 2 is a record, or the value of o
		`{"N":1},{"N":2},"N":3},{"N":4}`,         // 3 lost a brace, or 2 has one too many
		`{"N":1}{"N":2},{"N":3}],"N":4}{"N":5}`,  // 2 and 3 may be elements
		"{\"N\":1},\n{\"N\":2}\n],\n\"N\":3\n}",  // so may 1 and 2
		strings.Repeat(`{"o":`, 5000) + "x}\n{}", // too much work
	} {
		for _, chunk := range []int{3, lines.ChunkBytes} {
			if got := readCut(t, text, chunk, nil); !strings.Contains(got.err, "where the broken record ends") {
				t.Errorf("%.50s: got %.200v", text, got)
			}
		}
	}
}

// damage returns a record with one kind of damage. A record that is cut short, or has lost a brace, may be ambiguous.
func damage(r *rand.Rand, record string) (broken string, mayFail bool) {
	at := r.IntN(len(record))
	brace := at == 0 || record[at] == '}'
	junk := string("x\x00\"\\:"[r.IntN(5)])
	switch r.IntN(4) {
	case 0:
		return record[:max(at, 1)], true
	case 1:
		return record[:at] + record[at+1:], brace
	case 2:
		return record[:at] + junk + record[at+1:], brace
	}
	return record[:max(at, 1)] + junk + record[max(at, 1):], false
}

// One broken record is one failed record, its neighbours are read, and no part of it becomes a row. Or else the job fails.
func TestOneBrokenRecord(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	forms := []func(int) string{line, func(n int) string { return indented(n, "  ") }, func(n int) string { return indented(n, "") }}
	joins := []string{"", " ", ",", ", ", "\n", ",\n", "\r\n"}
	const runs = 6000
	failed := 0
	for range runs {
		form, join, which := r.IntN(len(forms)), joins[r.IntN(len(joins))], r.IntN(4)
		broken, mayFail := damage(r, forms[form](9))
		if alone := readCut(t, broken, lines.ChunkBytes, nil); alone.err == "" && len(alone.quarantined) == 0 ||
			json.NewDecoder(strings.NewReader(broken)).Decode(new(json.RawMessage)) == nil {
			continue // it is still valid, or begins with a valid object
		}
		if form == 0 && which == 0 && (join == "," || join == ", ") && strings.HasPrefix(line(9), broken) {
			continue // the whole text may look like one line that was cut off
		}
		records := slices.Insert([]string{forms[form](1), forms[form](2), forms[form](3)}, which, broken)
		text := strings.Join(records, join)
		got := readCut(t, text, lines.ChunkBytes, nil)
		cut, chunk := r.IntN(len(text)), 1+r.IntN(40)
		if again := readCut(t, text, chunk, nil, cut); !reflect.DeepEqual(got, again) {
			t.Fatalf("%q\ncut at %d, chunks of %d:\n got %#v\nwant %#v", text, cut, chunk, again, got)
		}
		if got.err != "" && (mayFail && strings.Trim(join, "\r") != "\n" || form == 2) { // without indentation, less is certain
			failed++
		} else if !slices.Equal(got.numbers, []int{1, 2, 3}) || len(got.quarantined) != 1 {
			t.Errorf("form %d, join %q, at %d: %q\n got %#v", form, join, which, broken, got)
		}
	}
	if failed > runs/20 {
		t.Errorf("%d of %d texts are called ambiguous", failed, runs)
	}
}
