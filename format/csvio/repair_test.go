package csvio

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"

	"fletch/fault"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// part is a record of a file that people edit by hand.
type part struct {
	ID    int    `fletch:"id"`
	Item  string `fletch:"item"`
	Price batch.Optional[float64]
}

// Files as spreadsheets, databases and people write them. All contain the same three parts.
func TestLooseFiles(t *testing.T) {
	want := []part{{1, `3" nail, iron`, batch.Some(0.1)}, {2, "rope", batch.Some(4.)}, {3, "tar", batch.Optional[float64]{}}}
	for name, c := range map[string]struct {
		content string
		options []Option
	}{
		"delimiters at the end":              {"id,item,price\n1,\"3\"\" nail, iron\",0.1,\n2,rope,4\n3,tar,, \n", nil},
		"at the end of some":                 {"id,item,price\n1,\"3\"\" nail, iron\",0.1\n2,rope,4,\n3,tar,,,\n", nil},
		"comments":                           {"# it's \"odd\n#\nid,item,price\n# iron, \"old\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n#,,\n3,tar,\n# the end", []Option{Comment('#')}},
		"comments that were added":           {"id,item,price\n1,\"3\"\" nail, iron\",0.1\n\ufeff# more\n2,rope,4\n3,tar,\n", []Option{Comment('#')}},
		"fields left out behind a backslash": {"id,item,price\n1,\"3\\\" nail, iron\",0.1\n2,rope,4\n3,\"tar\"\n", []Option{Partial()}},
		"several delimiters":                 {"id,item,price\n\n1,\"3\"\" nail, iron\",0.1,,\n2,rope,4,,\n3,tar,,,\n", nil},
		"fields left out":                    {"id,item,price,note\n1,\"3\"\" nail, iron\",0.1\n2,rope,4,x\n3,tar\n", []Option{Partial()}},
		"spaces around names":                {" id , item,\"price \"\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n3,tar,\n", nil},
		"spaces around quotes":               {"id,item,price\n1, \"3\"\" nail, iron\" ,0.1\n2,\t\"rope\", 4\n3,tar, \n", nil},
		"backslashes":                        {"id,item,price\n1,\"3\\\" nail, iron\",0.1\n2,\"rope\",\"4\"\n3,tar,\n", nil},
		"quotes as characters":               {"id;item;price\n1;3\" nail, iron;0.1\n2;rope;4\n3;tar;\n", []Option{Delimiter(';')}},
		"lines of spaces":                    {"\n   \nid,item,price\n1,\"3\"\" nail, iron\",0.1\n  \n2,rope,4\n\t \r\n3,tar,\n\u00a0\n", nil},
		"rows without a value":               {",,\nid,item,price\n1,\"3\"\" nail, iron\",0.1\n,,\n2,rope,4\n,,\n,,\n3,tar,\n,,\n , ,\"\"\n", nil},
		"a header in between":                {"id,item,price\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\nid,item,price\n3,tar,\n", nil},
		"marks in between":                   {"id,item,price\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n\ufeffid,item,price\n3,tar,\n", nil},
		"ends made twice":                    {"id,item,price\r\r\n1,\"3\"\" nail, iron\",\"0.1\"\r\r\n2,rope,4\r\r\n3,tar,\r\r\n", nil},
		"a line for a spreadsheet":           {"sep=;\nid;item;price\n1;3\" nail, iron;0.1\n2;rope;4\n3;tar;\n", nil},
		"the same in quotes":                 {"\"SEP=\t\"\r\nid\titem\tprice\r\n1\t3\" nail, iron\t0.1\r\n2\trope\t4\r\n3\ttar\t\r\n", []Option{Delimiter(';')}},
		"a title":                            {"Parts,,\n\"of the, yard\",,\nid,item,price\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n3,tar,\n", []Option{SkipLines(2)}},
		"a line for both":                    {"sep=;\nParts\nid;item;price\n1;3\" nail, iron;0.1\n2;rope;4\n3;tar;\n", []Option{SkipLines(2)}},
		"no header":                          {"x\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n3,tar,\n", []Option{NoHeader(), SkipLines(1)}},
		"no line end":                        {"id,item,price\n1,\"3\"\" nail, iron\",0.1\n2,rope,4\n3,tar,", nil},
	} {
		whole := storagetest.Put("loose", []byte(c.content))
		for cut := range whole.Size {
			var got []part
			for _, in := range cutAt(whole, cut) {
				rows, err := readRows[part](t, in, c.options...)
				if err != nil {
					t.Errorf("%s, cut at %d: %v", name, cut, err)
				}
				got = append(got, rows...)
			}
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("%s, cut at %d: %+v", name, cut, got)
			}
		}
	}
}

// Files may lack the columns of Optional fields, but no others, and not all.
func TestPartial(t *testing.T) {
	type row struct {
		ID    int
		Price batch.Optional[float64]
		Maker batch.Optional[struct{ Name, Town string }]
	}
	for content, want := range map[string]row{
		"id,price\n1,0.5\n":                         {ID: 1, Price: batch.Some(0.5)},
		"id,price,maker.name,maker.town\n1,,Ann,\n": {ID: 1, Maker: batch.Some(struct{ Name, Town string }{Name: "Ann"})},
		"id\n1\n": {ID: 1},
	} {
		in := storagetest.Put("partial", []byte(content))
		if got, err := readRows[row](t, in, Partial()); err != nil || !reflect.DeepEqual(got, []row{want}) {
			t.Errorf("%q: %+v, %v", content, got, err)
		}
		if _, err := readRows[row](t, in); err != nil {
			faulttest.Want(t, err, fault.User, "csvio.Partial()")
		}
	}
	_, err := readRows[row](t, storagetest.Put("partial", []byte("price\n1\n")), Partial())
	faulttest.Want(t, err, fault.User, `no column "ID"`)
	_, err = readRows[struct{ Price batch.Optional[float64] }](t, storagetest.Put("partial", []byte("id;price\n1;2\n")), Partial(), Delimiter(','))
	faulttest.Want(t, err, fault.User, "csvio.Delimiter(';')")
}

func TestEncoding(t *testing.T) {
	type row struct {
		Größe int
		Names []string
		Town  string
	}
	text, err := charmap.Windows1252.NewEncoder().String("größe,names,town\n1,\"[\"\"Zoë\"\"]\",\"Zürich, \"\"West\"\"\"\n2,,Oslo\n")
	if err != nil {
		t.Fatal(err)
	}
	in := storagetest.Put("windows", []byte(text))
	want := []row{{1, []string{"Zoë"}, `Zürich, "West"`}, {2, nil, "Oslo"}}
	if got, err := readRows[row](t, in, Encoding(charmap.Windows1252)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	_, err = readRows[row](t, in)
	faulttest.Want(t, err, fault.User, "source.Encoding")
	marked := storagetest.Put("marked", []byte("\ufeffgröße,names,town\n1,\"[\"\"Zoë\"\"]\",\"Zürich, \"\"West\"\"\"\n2,,Oslo\n"))
	if got, err := readRows[row](t, marked, Encoding(charmap.Windows1252)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("a file in UTF-8 among them: %+v, %v", got, err)
	}
}

// Options that contradict each other, or with which no file could be read.
func TestOptionsThatContradict(t *testing.T) {
	for words, options := range map[string][]Option{
		"the beginning of a comment": {Comment(';'), Delimiter(';')},
		"an ASCII character, but":    {Comment('é')},
	} {
		if err := newOptions("", options).Err; err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%q: %v", words, err)
		}
	}
}

// Every task reports a comment that is too long, also a task whose range begins in the comment.
func TestLongComment(t *testing.T) {
	whole := storagetest.Put("long", []byte("#"+strings.Repeat("z", 20_000)+"\n"+strings.Repeat("a,b\n", 1000)))
	failed := false
	for _, in := range cutAt(whole, 12_000) {
		_, err := readText(t, newTestReader(t, textColumns(2), 10_000, []plan.FileRange{in}, NoHeader(), Comment('#')))
		failed = failed || err != nil
	}
	if !failed {
		t.Error("records were passed over, and no task has failed")
	}
}

// A backslash is a plain character unless the file has escapes.
func TestBackslashes(t *testing.T) {
	for field, want := range map[string]string{
		`"C:\"`: `C:\`, `C:\`: `C:\`, `"a\b"`: `a\b`, `"a\""b"`: `a\"b`,
		`"a\"b"`: `a"b`, `"a\""`: `a"`, `"\"a\", b"`: `"a", b`, `"\\ \"a\" \\"`: `\ "a" \`, `"a \"b\" ""c"""`: `a "b" "c"`,
	} {
		got, err := readText(t, newTestReader(t, textColumns(2), 100, cutAt(storagetest.Put("backslash", []byte("1,"+field+"\n2,\"x\"\n"))), NoHeader()))
		if err != nil || len(got) != 2 || got[0][1] != want {
			t.Errorf("%s: %q, %v", field, got, err)
		}
	}
}

// The first record is read like any other, although it is compared with the header before.
func TestFirstRecord(t *testing.T) {
	const record = `"C:\",nail,3"` + "\n"
	in := storagetest.Put("first", []byte("column0,column1,column2\n"+record+record))
	got, err := readText(t, newTestReader(t, textColumns(3), 100, cutAt(in)))
	if err != nil || len(got) != 2 || !reflect.DeepEqual(got[0], got[1]) {
		t.Errorf("%q, %v", got, err)
	}
}

// Characters without a meaning, and lines without text.
func TestNoQuotesAndEmptyLines(t *testing.T) {
	got, err := readText(t, newTestReader(t, textColumns(2), 100, cutAt(storagetest.Put("plain", []byte("1\t\"late\n2\tfine\n3\tsaid so\"\n4\t\"\"\n"))), NoHeader(), NoQuotes(), Delimiter('\t')))
	if want := `[["1" "\"late"] ["2" "fine"] ["3" "said so\""] ["4" "\"\""]]`; err != nil || fmt.Sprintf("%q", got) != want {
		t.Errorf("%q, %v, want %s", got, err, want)
	}
	in := storagetest.Put("lines", []byte("value\nlate\n\nfine\r\n\r\n"))
	for _, c := range []struct {
		want    []string
		options []Option
	}{{[]string{"late", "fine"}, nil}, {[]string{"late", "", "fine", ""}, []Option{EmptyLines()}}} {
		if got, err := readRows[string](t, in, c.options...); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q, %v, want %q", got, err, c.want)
		}
	}
}

// The option that an error suggests solves the problem.
func TestAdvice(t *testing.T) {
	for _, c := range []struct {
		content string
		options []Option
		words   string
		then    []Option
	}{
		{"id;item;price\n1;rope;4\n", []Option{Delimiter(',')}, "give Read csvio.Delimiter(';')", []Option{Delimiter(';')}},
		{"id,item,price\n1,rope,4\n", []Option{Delimiter(';')}, "give Read csvio.Delimiter(',')", []Option{Delimiter(',')}},
		{"Parts,\n,\nid,item,price\n1,rope,4\n", nil, "to find it in line 3, give Read csvio.SkipLines(2)", []Option{SkipLines(2)}},
		{"Parts\n\nid\titem\tprice\n1\trope\t4\n", nil, "give Read csvio.SkipLines(2) and csvio.Delimiter('\\t')", []Option{SkipLines(2), Delimiter('\t')}},
		{"1,rope,4\n", nil, "give Read the option csvio.NoHeader()", []Option{NoHeader()}},
		{"1|rope|4\n", []Option{NoHeader(), Delimiter(',')}, "give Read the option csvio.Delimiter('|')", []Option{NoHeader(), Delimiter('|')}},
		{"id,item,price,item\n1,rope,4,x\n", nil, "csvio.SkipLines(1) and csvio.NoHeader()", []Option{SkipLines(1), NoHeader()}},
		{"id,item,price\n1,\"rope\" of hemp,4\n", nil, "csvio.NoQuotes()", []Option{NoQuotes()}},
		{"# parts\n# of 2026\nid,item,price\n1,rope,4\n", nil, "csvio.Comment('#')", []Option{Comment('#')}},
		{"id,item,price\n# of 2026\n1,rope,4\n", nil, "csvio.Comment('#')", []Option{Comment('#')}},
	} {
		in := storagetest.Put("advice", []byte(c.content))
		_, err := readRows[part](t, in, c.options...)
		faulttest.Want(t, err, fault.User, c.words)
		got, err := readRows[part](t, in, c.then...)
		if err != nil || len(got) != 1 || !strings.Contains(got[0].Item, "rope") {
			t.Errorf("%q: then %v, %v", c.content, got, err)
		}
	}
}

// A line that is not a row is not read as a row with missing fields.
func TestNotesAreNotRows(t *testing.T) {
	for content, words := range map[string]string{
		"a,b,c\n1,2,3\n(1 row)\n":   ` line 3: the record "(1 row)" has only one field, but the file's first record has 3`,
		"a,b,c\n1,2,3\n4,5":         ` line 3: the record "4,5" has 2 fields, but the file's first record has 3`,
		"a,b,c\n1,2,3,\n1,2, 3,4\n": ` line 3: the record "1,2, 3,4" has 4 fields, but the file's first record has 3`,
		"a,b,c\n1,\"2,3\n4,5\"\n":   ` line 2: the record "1,\"2,3\n4,5\"" has 2 fields, but the file's first record has 3: look for a surplus quote`,
		"a,b,c\n1,2,3, see 4\n":     ` line 2: the record "1,2,3, see 4" has 4 fields`,
	} {
		_, err := readRows[struct{ A, B, C string }](t, storagetest.Put("note", []byte(content)))
		faulttest.Want(t, err, fault.User, words, "--max-failed-records")
	}
}

// An empty file is an error if it is the only input.
func TestEmptyFileAmongOthers(t *testing.T) {
	empty := storagetest.Put("empty", nil)
	if _, err := readRows[int](t, empty); err == nil {
		t.Error("an empty file alone is read")
	}
	if got, err := readRows[int](t, empty, source.Also("test://full")); err != nil || len(got) > 0 {
		t.Errorf("%v, %v", got, err)
	}
}
