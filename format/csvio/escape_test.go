package csvio

import (
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"pgregory.net/rapid"

	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// escapedText writes rows as Spark does: only quoted fields have escapes.
func escapedText(rows [][]string, escape string) []byte {
	var b strings.Builder
	for _, row := range rows {
		for i, field := range row {
			if i > 0 {
				b.WriteByte(',')
			}
			if field == "" || strings.ContainsAny(field, "\",\n") {
				field = `"` + strings.NewReplacer(escape, escape+escape, `"`, escape+`"`).Replace(field) + `"`
			}
			b.WriteString(field)
		}
		b.WriteByte('\n')
	}
	return []byte(b.String())
}

// A file with escapes yields what was written, wherever it is cut.
func TestEscapeAtEveryCut(t *testing.T) {
	field := rapid.Map(rapid.SliceOfN(rapid.SampledFrom([]string{`\`, `\`, "~", `"`, `"`, "\n", ",", "n", "\"\n", `",`}), 0, 5), func(parts []string) string {
		return strings.Join(parts, "")
	})
	rapid.Check(t, func(t *rapid.T) {
		columns, escape := rapid.IntRange(1, 3).Draw(t, "columns"), rapid.SampledFrom([]rune{'\\', '\\', '~'}).Draw(t, "escape")
		want := rapid.SliceOfN(rapid.SliceOfN(field, columns, columns), 1, 6).Draw(t, "rows")
		whole := storagetest.Put("escaped", escapedText(want, string(escape)))
		readSize, lookBack := rapid.IntRange(1, 60).Draw(t, "chunk"), rapid.Int64Range(1, 30).Draw(t, "lookBack")
		for cut := range whole.Size {
			var got [][]string
			for _, in := range cutAt(whole, cut) {
				r := newTestReader(t, textColumns(columns), 1<<20, []plan.FileRange{in}, NoHeader(), Escape(escape))
				r.blocks.readSize, r.blocks.lookBack = readSize, lookBack
				rows, err := readText(t, r)
				if err != nil {
					t.Fatalf("cut at %d: %v", cut, err)
				}
				got = append(got, rows...)
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("cut at %d:\n got %q\nwant %q", cut, got, want)
			}
		}
	})
}

func TestEscapeWithOtherOptions(t *testing.T) {
	type row struct {
		N    int                    `fletch:"a\\\"b"`
		Text batch.Optional[string] `fletch:"text"`
	}
	in := storagetest.Put("escaped", []byte(`"a\\\"b",text`+"\n1,\\N\n2,\"\\\\N\"\n3,\"\xe9\\\\ \\t\"\"\""))
	got, err := readRows[row](t, in, Escape('\\'), Null(`\N`), Encoding(charmap.Windows1252))
	if want := []row{{N: 1}, {2, batch.Some(`\N`)}, {3, batch.Some(`é\ \t"`)}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	for _, options := range [][]Option{{Escape(',')}, {Escape('\n')}, {Escape('é')}, {Escape('\\'), NoQuotes()}} {
		if newOptions("", options).Err == nil {
			t.Errorf("the escape character %q is accepted", newOptions("", options).escape)
		}
	}
	if newOptions("", []Option{Escape('\\')}).signature() == newOptions("", nil).signature() {
		t.Error("a job with the option would resume from the checkpoints of one without it")
	}
}

// Without the option, files with escapes are reported, and those of RFC 4180 are not.
func TestEscapesAreNoticed(t *testing.T) {
	for records, want := range map[string]bool{
		`1,"say \"hi\""`:                   true,
		`1,"x,C:\\dir\\"`:                  true,
		"1,\"say \\\"\nhi\"":               true,
		`1,C:\dir\` + "\n" + `"2",\\a\b`:   false,
		`"1",C:\a` + "\n" + `2,"C:\\b, c"`: true,
		`1,"C:\"`:                          false,
		`1,"C:\"` + "\n" + `2,"D:\"`:       false,
		`1,"\\server\share"`:               false,
		`1,"\\server"` + "\n" + `2,"C:\a"`: false,
		`1,"{""a"":""x\\y\""""}"`:          false,
	} {
		in := storagetest.Put("noticed", []byte("column0,column1\n"+strings.Repeat("0,plain\n", 5000)+records+"\n"))
		for _, options := range [][]Option{nil, {Escape('"')}, {Escape('\\')}} {
			r, noticed := newTestReader(t, textColumns(2), 1<<20, []plan.FileRange{in}, append(options, Partial())...), false
			r.blocks.onEscapes = func() { noticed = true }
			if _, err := readText(t, r); noticed != (want && options == nil) || options == nil && err != nil {
				t.Errorf("%s with %d options: noticed: %t, error %v", records, len(options), noticed, err)
			}
		}
	}
	_, err := readRows[struct {
		N    int
		Text string
	}](t, storagetest.Put("split", []byte("n,text\n1,\"say \\\"\nhi\"\n")))
	faulttest.Want(t, err, fault.User, `csvio.Escape('\\')`)
}

// With Escape('"'), no record is read with backslash escapes.
func TestEscapeOfRFC4180(t *testing.T) {
	got, err := readText(t, newTestReader(t, textColumns(2), 100, cutAt(storagetest.Put("plain", []byte(`"C:\","a\\""b"`+"\n"+`1,"a\"b"`))), NoHeader(), Escape('"')))
	if err == nil || len(got) > 1 {
		t.Errorf("%q, %v", got, err)
	}
}
