package inspect

import (
	"fmt"
	"go/format"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/internal/driver/probe"
)

// values returns all records as JSON without the names of the columns.
func values(t *testing.T, in *Input) string {
	t.Helper()
	return regexp.MustCompile(`"[^"]*":|[{}]`).ReplaceAllString(strings.Join(lines(t, in, 100), " | "), "")
}

// Each guess has a note that names a flag. With that flag, the records are others and the note is gone.
func TestGuesses(t *testing.T) {
	none, hash, zero := new(byte), new(byte('#')), new(int)
	for _, test := range []struct {
		name, text, got string
		note            string
		config          Config
		then            string
	}{
		{"counts.csv", "k,n\na,1\n# of b,2\n", `"a",1 | "# of b",2`, "line 3, were not taken for comments. If they are, give --comment '#'", Config{Comment: hash}, `"a",1`},
		{"count-first.csv", "# of a,k\n1,b\n", `1,"b"`, "not taken for comments", Config{Comment: hash}, `1,"b"`},
		{"comment.csv", "k,n\na,1\n# of b\n", `"a",1`, "line 3, were taken for comments", Config{Comment: none}, `"a",1 | "# of b",null`},
		{"title.csv", "x\na,b,c\n1,2,3\n4,5,6\n", "1,2,3 | 4,5,6", "--skip-lines 0", Config{SkipLines: new(2)}, "1,2,3 | 4,5,6"},
		{"no-title.csv", "x,,,\na,b,c,d\ne,f,g,h\n", `"e","f","g","h"`, "above line 2", Config{SkipLines: zero, Header: "no"}, `"x","","","" | "a","b","c","d" | "e","f","g","h"`},
		{"nan.csv", "a,NaN\nb,0.5\n", `"a","NaN" | "b",0.5`, "--header yes", Config{Header: "yes"}, `"b",0.5`},
		{"dash.csv", "a,-\nb,1E5\n", `"a","-" | "b","1E5"`, "--header yes", Config{Header: "yes"}, `"b",100000`},
		{"word.csv", "1,late\n2,3\n", `1,"late" | 2,"3"`, "--header yes", Config{Header: "yes"}, "2,3"},
		{"texts.csv", "a,b\nc,d\n", `"c","d"`, "--header no", Config{Header: "no"}, `"a","b" | "c","d"`},
		{"list.csv", "l,kg\n\"2,3\",1.250\n", `"2,3",1.25`, `"l" is not certain`, Config{DecimalMark: ","}, "2.3,1250"},
		{"list-semicolon.csv", "l;kg\n2,3;1.250\n", `2.3,"1.250"`, `"kg" is not certain`, Config{DecimalMark: "."}, `"2,3",1.25`},
		{"only-list.csv", "l,n\n\"2,3\",1\n", "2.3,1", `In the column "l", ',' is taken`, Config{Strings: "l"}, `"2,3",1`},
		{"address.csv", "f;ip\n1,5;192.168.100.200\n2,5;\n", "1.5,192168100200 | 2.5,null", `In the column "ip"`, Config{Strings: "ip"}, `1.5,"192.168.100.200" | 2.5,""`},
		{"groups.csv", "f,n\n0.5,\"1,250\"\n", "0.5,1250", "--decimal-mark ','", Config{DecimalMark: ","}, `"0.5",1.25`},
		{"some-groups.csv", "f,n\n1.5,1\n\"1,250\",2\n", "1.5,1 | 1250,2", "',' for a separator", Config{Strings: "f"}, `"1.5",1 | "1,250",2`},
		{"some-points.csv", "f;n\n1,5;1\n2,25;2\n1.250;3\n", "1.5,1 | 2.25,2 | 1250,3", "'.' for a separator", Config{Strings: "f"}, `"1,5",1 | "2,25",2 | "1.250",3`},
		{"code.csv", "c,n\n1234,1\n12E3,2\n", "1234,1 | 12000,2", "If they are codes", Config{Strings: "c"}, `"1234",1 | "12E3",2`},
		{"release.csv", "v,n\n1.1,1\n1.10,2\n", "1.1,1 | 1.1,2", "If they are codes", Config{Strings: "v"}, `"1.1",1 | "1.10",2`},
		{"null.csv", "n,m\nNA,1\n49,2\n", "null,1 | 49,2", "--null ''", Config{Null: []string{}}, `"NA",1 | "49",2`},
		{"namibia.csv", "c,n\nNA,NA\n\\N,1\nDE,2\n", `"NA",null | "\\N",1 | "DE",2`, `kept as text in the column "c"`, Config{Null: []string{`\N`}}, `"NA","NA" | null,"1" | "DE","2"`},
		{"mixed.csv", "n,m\n1,1\n-,2\n3,3\n", `"1",1 | "-",2 | "3",3`, "a few words", Config{Null: []string{"-"}}, "1,1 | null,2 | 3,3"},
		{"digits.csv", "f,n\n99999999999999.99,1\n", `"99999999999999.99",1`, "would lose digits", Config{Strings: "*"}, `"99999999999999.99","1"`},
		{"days.csv", "a,b\n13/01/2026,01/02/2026\n", `"2026-01-13","2026-02-01"`, "--time-layout 01/02/2006", Config{TimeLayout: "01/02/2006"}, `"13/01/2026","2026-01-02"`},
		{"either-day.csv", "a,n\n01/02/2026,1\n", `"01/02/2026",1`, "--time-layout 02/01/2006", Config{TimeLayout: "02/01/2006"}, `"2026-02-01",1`},
		{"version.csv", "v,n\n2024.1.2,1\n", `"2024-01-02",1`, "versions", Config{Strings: "v"}, `"2024.1.2",1`},
		{"zone.csv", "at,n\n2026-05-01T10:00+02:00,1\n", `"2026-05-01T08:00:00Z",1`, "converted to UTC", Config{Strings: "at"}, `"2026-05-01T10:00+02:00",1`},
		{"spark.csv", "n,s\n1,\"a\\\"\nb\\\\\"\n", `1,"a\"\nb\\"`, "--escape ''", Config{Escape: new(byte('\\'))}, `1,"a\"\nb\\"`},
		{"share.csv", "n,s\n1,\"\\\\a\"\n", `1,"\\a"`, "--escape ''", Config{Escape: none}, `1,"\\\\a"`},
		{"quotes.tsv", "n\ts\n1\t\"a\n2\tb\"\n", `1,"\"a" | 2,"b\""`, "--quotes yes", Config{Quotes: "yes"}, `1,"a\n2\tb"`},
		{"short.csv", "a,b\n1\n2,3\n", "1,null | 2,3", "lack their last fields", Config{Format: Text}, `"a,b" | "1" | "2,3"`},
		{"twice.csv", "a,b\nx,y\na,b\n", `"x","y"`, "--header no", Config{Header: "no"}, `"a","b" | "x","y" | "a","b"`},
		{"lines.csv", "n\n1\n\n2\n", "1 | 2", "--empty-lines", Config{EmptyLines: true}, "1 | null | 2"},
		{"empty-row.csv", "a,b\n1,2\n,\n", "1,2", "--strings '*'", Config{Strings: "*"}, `"1","2" | "",""`},
		{"tie.csv", "1,5;2\n3,5;4\n", "1.5,2 | 3.5,4", "--delimiter", Config{Delimiter: ','}, `1,"5;2" | 3,"5;4"`},
		{"table.txt", "a|b\n1|2\n", "1,2", "--format text", Config{Format: Text}, `"a|b" | "1|2"`},
		{"digits.json", `{"o":{"f":0.12345678901234567891}}`, `"0.12345678901234567891"`, `digits of the column "o.f"`, Config{Strings: "o.f"}, `"0.12345678901234567891"`},
		{"day.json", `{"d":""} {"d":"2026-05-01"}`, `null | "2026-05-01"`, "an empty string", Config{Strings: "d"}, `"" | "2026-05-01"`},
		{"page.json", `{"n":1,"l":[{"a":"the first"}]}`, `"the first"`, `leaves out the member "n"`, Config{RecordsAt: []string{}}, `1,["the first"]`},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			write(t, test.name, test.text)
			in := open(t, test.name, Config{})
			if got, notes := values(t, in), strings.Join(in.Notes(), "\n"); got != test.got || !strings.Contains(notes, test.note) || goCode.MatchString(notes) {
				t.Errorf("got %s, want %s and a note with %q:\n%s", got, test.got, test.note, notes)
			}
			in = open(t, test.name, test.config)
			if got, notes := values(t, in), strings.Join(in.Notes(), "\n"); got != test.then || strings.Contains(notes, test.note) {
				t.Errorf("with the flag: got %s, want %s and no note with %q:\n%s", got, test.then, test.note, notes)
			}
		})
	}
}

func TestEncodingIsNotGuessed(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, c := range map[string]struct{ text, want, call string }{
		"a.csv":  {"n,s\n1,\xb3\n", `1,"ł"`, "csvio.Read[Record]"},
		"a.log":  {"\xb3\n", `"ł"`, "textio.ReadWith"},
		"a.json": {"{\"n\":1}\n{\"n\":2,\"s\":\"\xb3\"}\n", `1,null | 2,"ł"`, "jsonio.ReadWith[Record]"},
	} {
		write(t, name, c.text)
		in := open(t, name, Config{})
		if notes := strings.Join(in.Notes(), "\n"); len(in.Options) > 0 || !strings.Contains(notes, "--encoding") {
			t.Errorf("%s has the options %q and the notes %q", name, in.Options, notes)
		}
		in = open(t, name, Config{Encoding: "windows-1250"})
		source, err := in.Source()
		if err != nil {
			t.Fatal(err)
		}
		if got, call := values(t, in), source.Read("in"); got != c.want || call != c.call+`(job, in, source.Encoding("windows-1250"))` {
			t.Errorf("%s: got %s by %s", name, got, call)
		}
	}
}

func TestPlainFilesHaveNoNotes(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, text := range []string{
		"n,f,at,s\n1,1.250,2026-05-01 10:00+00:00,NA\n,0.30000000000000004,2026-05-01T10:00:00Z,#1\n",
		"n,path\n1,\"C:\\\"\n2,\"\\\\server\\share\"\n",
		"n;f\n1;1,5\n2;2,25\n",
		"n;f\n1;1.000,5\n2;2.000\n",
		"n,f\n1,1\n2,1.0\n3,10\n4,1.50\n5,1e-07\n6,1.5E1\n7,1.5E10\n",
		"n,dir,note\n1,C:\\tmp\\,\n2,x,y\n",
	} {
		write(t, "a.csv", text)
		if notes := open(t, "a.csv", Config{}).Notes(); len(notes) > 0 {
			t.Errorf("%q: %q", text, notes)
		}
	}
}

func TestEscapedLineBreak(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, text := range []string{"n,s\n1,a\\\nb\n2,c\n", "n,s,t\n1,a\\\nb,c\n2,d,e\n"} {
		write(t, "a.csv", text)
		if notes := strings.Join(open(t, "a.csv", Config{}).Notes(), "\n"); !strings.Contains(notes, "escapes the line break") {
			t.Errorf("%q: %s", text, notes)
		}
	}
}

// A column that some files lack has to be Optional, so the words for no value would also apply to its text.
func TestNullInPartialText(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "in/a.csv", "n\n1\nNA\n", "in/b.csv", "n,country\n2,NA\n3,DE\n")
	if got, want := values(t, open(t, "in", Config{})), `"1",null | "NA",null | "2","NA" | "3","DE"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Head's sample grows to include its records. The options of a smaller sample refuse what the types would change, and drop nothing.
func TestAfterTheSample(t *testing.T) {
	const rows = 30_000
	t.Chdir(t.TempDir())
	text := large(rows, -1)
	write(t, "in/a.csv", text[:len(text)/2+strings.IndexByte(text[len(text)/2:], '\n')+1], "in/b.csv", text+"0,01067,x\n",
		"titled.csv", "# made today\nname,n\n"+strings.Repeat(strings.Repeat("x", 200)+",1\n", rows)+"#1,2\n")
	all := lines(t, open(t, "in", Config{Records: 2 * rows}), 2*rows)
	if want := `{"a":0,"b":"01067","pad":"x"}`; all[len(all)-1] != want {
		t.Errorf("the last record is %s, want %s", all[len(all)-1], want)
	}
	_, skipped, err := open(t, "in", Config{}).Head(t.Context(), 2*rows)
	if err != nil || !strings.Contains(skipped, `"01067" would lose its leading zeros as a number. `) || !strings.Contains(skipped, "--strings") {
		t.Errorf("%s, %v", skipped, err)
	}
	if all := lines(t, open(t, "titled.csv", Config{}), 2*rows); len(all) != rows+1 {
		t.Errorf("%d records, want also the one that begins with #", len(all))
	}
}

func TestLeftOut(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "a.csv", "first,second,third\n1,2,3\n")
	in := open(t, "a.csv", Config{})
	records, _, _ := in.Head(t.Context(), 1)
	for screen, want := range map[int]string{0: "", 20: "", 19: `the column "third"`, 12: `the columns "second", "third"`} {
		if got := fmt.Sprint(in.LeftOut(records, screen)); !strings.Contains(got, want) || want == "" && got != "[]" {
			t.Errorf("%d columns: %s", screen, got)
		}
	}
	in.Record.Inner = append(in.Record.Inner, &probe.Column{Name: "s", Type: probe.Struct, Inner: []*probe.Column{{Name: "u", Unreadable: "it is odd"}}})
	if got, want := in.LeftOut(nil, 0), []string{`The column "s.u" is left out: it is odd.`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// goCode finds what only the author of a job can follow.
var goCode = regexp.MustCompile(`io\.[A-Z]|engine\.|Optional|\bRead\b|\btag\b|--max-|the field|in the job`)

func TestAdviceNamesFlags(t *testing.T) {
	for _, test := range []struct {
		files  []string
		config Config
		want   string
	}{
		{[]string{"a.csv", "a,b,c\n1,2,3\n#1,2,3\n# end\n"}, Config{}, "give --comment '#'"},
		{[]string{"a.csv", "a,b\n1,\"x\" y\n2,\"z\"\n3,\"z\"\n"}, Config{}, "give --quotes no"},
		{[]string{"a.csv", "a,b\n1,2\n3," + strings.Repeat("x", probe.MaxLine) + "\n"}, Config{}, "only a job can read a longer record; look for a quote"},
		{[]string{"a.log", strings.Repeat("x", probe.MaxLine+9) + "\n"}, Config{}, "only a job can read a longer line\n"},
		{[]string{"a.json", `{"a":{"b":[` + strings.Repeat(`{"c":"`+strings.Repeat("x", 1<<16)+`"},`, 260) + `{}]}}`}, Config{RecordsAt: []string{}}, "give --records-at 'a.b'"},
		{[]string{"a.json", `{"a":1}`}, Config{RecordsAt: []string{"b"}}, "which --records-at names"},
		{[]string{"a.csv", "PAR1\x00\x00"}, Config{Format: CSV}, "give --format parquet"},
		{[]string{"a.csv", "PK\x03\x04\x00"}, Config{}, ": unpack it"},
		{[]string{"a.png", "\x89PNG\r\n\x1a\n"}, Config{}, "is a picture"},
		{[]string{".hoodie/hoodie.properties", "", "a.csv", "a\n"}, Config{}, "read the export"},
	} {
		t.Chdir(t.TempDir())
		write(t, test.files...)
		in, err := Open(t.Context(), ".", test.config)
		got := fmt.Sprintln(err)
		if err == nil {
			_, skipped, err := in.Head(t.Context(), 10)
			got = fmt.Sprintln(in.Notes(), skipped, err)
		}
		if !strings.Contains(got, test.want) || goCode.MatchString(got) {
			t.Errorf("want %q in: %s", test.want, got)
		}
	}
}

// These messages need more records than a sample has, or files that only other programs write.
func TestWithFlags(t *testing.T) {
	for message, want := range map[string]string{
		`"NA" is not a valid int64: if that means no value, make the column an Optional and give Read the option csvio.Null("NA")`: `"NA" is not a valid int64: if that means no value, give --null 'NA'`,
		`it may also mean more: name the decimal mark with the option csvio.DecimalMark('.') or csvio.DecimalMark(',')`:            "it may also mean more: give --decimal-mark",
		`to find it in line 3, give Read csvio.SkipLines(2) and csvio.Delimiter('\t')`:                                             `to find it in line 3, give --skip-lines 2 and --delimiter '\t'`,
		`has no column "a", only "b": if files may lack it, give Read the option csvio.Partial()`:                                  `has no column "a", only "b"`,
		`row 3: column "a" has no value: make the field an engine.Optional (--max-failed-records quarantines such records)`:        `row 3: column "a" has no value`,
		`"" is empty, but only strings, bytes, slices and an Optional may be empty`:                                                `"" is empty`,
		`a.csv, column 2 (tag): "in the job" is not a valid int64`:                                                                 `a.csv, column 2 (tag): "in the job" is not a valid int64`,
		`a.csv line 2: column 2 (tag): "x" is not a valid int64`:                                                                   `a.csv line 2: column 2 (tag): "x" is not a valid int64`,
	} {
		if got := withFlags(message); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestCommentSurvivesGofmt(t *testing.T) {
	code, err := format.Source([]byte("package p\n\n" + comment("Give --escape ''.") + "type Record struct{}\n"))
	if err != nil || !strings.Contains(string(code), `--escape "".`) {
		t.Errorf("%s: %v", code, err)
	}
}
