package inspect

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"go/format"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	_ "fletch/storage/https"
)

// write creates files, given as names and contents, in the working directory. A name that ends in .gz is compressed.
func write(t testing.TB, files ...string) {
	t.Helper()
	for ; len(files) > 0; files = files[2:] {
		text := []byte(files[1])
		if strings.HasSuffix(files[0], ".gz") {
			var b bytes.Buffer
			w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
			w.Write(text)
			w.Close()
			text = b.Bytes()
		}
		os.MkdirAll(filepath.Dir(files[0]), 0o755)
		if err := os.WriteFile(files[0], text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func open(t *testing.T, pattern string, config Config) *Input {
	t.Helper()
	in, err := Open(t.Context(), pattern, config)
	if err != nil {
		t.Fatal(err)
	}
	return in
}

// columns returns the names and types of the columns, and the options.
func columns(in *Input) string {
	var all []string
	source, _ := in.Source()
	for _, f := range source.Fields {
		all = append(all, f.Name+" "+f.Type)
	}
	return strings.Join(append([]string{strings.Join(all, ", ")}, in.Options...), " ")
}

// lines returns the first records as JSON. None may be skipped.
func lines(t *testing.T, in *Input, n int) (all []string) {
	t.Helper()
	records, skipped, err := in.Head(t.Context(), n)
	if err != nil || skipped != "" {
		t.Fatalf("head: %v %s", err, skipped)
	}
	for _, r := range records {
		all = append(all, r.JSON())
	}
	return all
}

func TestInference(t *testing.T) {
	for _, test := range []struct {
		name, text string
		columns    string
		last       string // record
	}{
		{"types.csv", "n,f,ok,day,at,none\n1,1.5,true,2026-05-01,2026-05-01 10:00,\n,2,FALSE,2026-05-02,2026-05-02,\n",
			"n Optional[int64], f float64, ok bool, day Date, at time.Time, none string", `{"n":null,"f":2,"ok":false,"day":"2026-05-02","at":"2026-05-02T00:00:00Z","none":""}`},
		{"ids.csv", "zip,id,phone,mixed,name,no\n12345,1,1,1,Inf,yes\n01234,1234567890123456,+4930,x,Nan,no\n",
			"zip string, id string, phone string, mixed string, name string, no string", `{"zip":"01234","id":"1234567890123456","phone":"+4930","mixed":"x","name":"Nan","no":"no"}`},
		{"nulls.csv", "n,country\n1,DE\nNULL,NA\n", `n Optional[int64], country string csvio.Null("NULL")`, `{"n":null,"country":"NA"}`},
		{"german.csv", "Größe;Preis;Tag\n30;2,5;01.02.2026\n1.250;1.250,50;13.05.2026\n",
			`Größe int64, Preis float64, Tag Date csvio.Delimiter(';') csvio.DecimalMark(',') csvio.TimeLayout("02.01.2006")`,
			`{"Größe":1250,"Preis":1250.5,"Tag":"2026-05-13"}`},
		{"either.csv", "n;day\n1.250;01/02/2026\n", "n string, day string csvio.Delimiter(';')", `{"n":"1.250","day":"01/02/2026"}`},
		{"groups.csv", "n,f,day\n\"1,250\",0.5,5/13/2026\n", `n int64, f float64, day Date csvio.DecimalMark('.') csvio.TimeLayout("01/02/2006")`, `{"n":1250,"f":0.5,"day":"2026-05-13"}`},
		{"fractions.csv", "f\n1,5\n2,25\n", "f float64 csvio.Delimiter(';') csvio.DecimalMark(',')", `{"f":2.25}`},
		{"excel.csv", "sep=;\na;b\n1;2\n", "a int64, b int64", `{"a":1,"b":2}`},
		{"title.csv", "Report,,\n\na,b,c\n1,2,3\n", "a int64, b int64, c int64 csvio.SkipLines(2)", `{"a":1,"b":2,"c":3}`},
		{"two-rows.csv", "Left,,,Right,\na,b,c,d,e\n1,2,3,4,5\n", "a int64, b int64, c int64, d int64, e int64 csvio.SkipLines(1)", `{"a":1,"b":2,"c":3,"d":4,"e":5}`},
		{"comments.csv", "# by x, today\na,b\n# more\n1,2\n", "a int64, b int64 csvio.Comment('#')", `{"a":1,"b":2}`},
		{"hash.csv", "#a,b\n1,#2\n", "#a int64, b string", `{"#a":1,"b":"#2"}`},
		{"again.csv", "a,b,\n1,2,\na,b,\n,,\n3,4,\n", "a int64, b int64", `{"a":3,"b":4}`},
		{"years.csv", "town,2025,2026\nA,1,2\n", "town string, 2025 int64, 2026 int64", `{"town":"A","2025":1,"2026":2}`},
		{"twice.csv", "a,a\n1,x\n", "a int64, a_2 string csvio.SkipLines(1) csvio.NoHeader()", `{"a":1,"a_2":"x"}`},
		{"twice-again.csv", "a,a\n1,x\na,a\n", "a string, a_2 string csvio.SkipLines(1) csvio.NoHeader()", `{"a":"a","a_2":"a"}`},
		{"blank-first.csv", " \n1\n2\n", "column1 Optional[int64] csvio.NoHeader()", `{"column1":2}`},
		{"index.csv", ",-\n0,x\n", " int64, - string", `{"":0,"-":"x"}`},
		{"quotes.tsv", "1\t\"a\n2\tb\"\n", `column1 int64, column2 string csvio.Delimiter('\t') csvio.NoQuotes() csvio.NoHeader()`, `{"column1":2,"column2":"b\""}`},
		{"lines.csv", "a,b\n1,\"x\ny, z\"\n", "a int64, b string", `{"a":1,"b":"x\ny, z"}`},
		{"nameless.gz", "a|b\n1|2\n", "a int64, b int64 csvio.Delimiter('|')", `{"a":1,"b":2}`},
		{"prose.txt", "Hello, world\nGood day, sir\n", "line string", `"Good day, sir"`},
		{"brackets.log", "[1] up\n[2] down\n", "line string", `"[2] down"`},
		{"json.log", `{"a":1,"l":[{"b":1}]}` + "\n" + `{"a":1.5,"s":"007","l":[{}]}`, "a float64, l []map[string]int64, s Optional[string]", `{"a":1.5,"l":[{}],"s":"007"}`},
		{"shapes.jsonl", `{"v":1,"o":{"a":1},"m":{"7":true},"at":""}` + "\n" + `{"v":["x", 1],"o":{"a":2,"b":"2026-05-01"},"m":{"7":false},"at":"2026-05-01T10:00:00+02:00"}`,
			"v any, o RecordO, o.a int64, o.b Optional[Date], m map[string]bool, at Optional[time.Time]", `{"v":["x",1],"o":{"a":2,"b":"2026-05-01"},"m":{"7":false},"at":"2026-05-01T08:00:00Z"}`},
		{"long.json", `[{"a":9007199254740993,"b":0.5,"c":1},{"a":1,"b":9007199254740993,"c":99999999999999999999}]`,
			"a int64, b string, c string", `{"a":1,"b":"9007199254740993","c":"99999999999999999999"}`},
		{"wrapped.json", `{"n":2,"data":{"items":[{"a":"first one"},{"a":"second one"}]}}`, `a string jsonio.RecordsAt("data", "items")`, `{"a":"second one"}`},
		{"one.json", `{"name":"a record with an array","l":[{"a":1}]}`, "name string, l []RecordL, l.a int64", `{"name":"a record with an array","l":[{"a":1}]}`},
		{"nan.jsonl", `{"f":NaN,"v":1}` + "\n" + `{"f":-Infinity,"v":[NaN]}`, "f float64, v any", `{"f":"-Inf","v":"[NaN]"}`},
		{"boxed.jsonl", `{"a":null} {"a":{"value":null}} {"a":{"value":1}}`, "a Optional[RecordA], a.value Optional[int64]", `{"a":{"value":1}}`},
		{"arrays.jsonl", "[1,2]\n[3]\n", "value []int64", "[3]"},
		{"numbers.json", "[1,null]", "value Optional[int64]", "null"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			write(t, test.name, test.text)
			in := open(t, test.name, Config{})
			if got := columns(in); got != test.columns {
				t.Errorf("columns:\n got %s\nwant %s", got, test.columns)
			}
			all := lines(t, in, 100)
			if in.Estimated || in.Rows != int64(len(all)) || all[len(all)-1] != test.last {
				t.Errorf("%d rows (estimated: %t): %s, want the last to be %s", in.Rows, in.Estimated, all, test.last)
			}
		})
	}
}

func TestSeveralFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "in/day=2026-05-01/n=1/m=01/a.csv", "id,Name\n1,a\n", "in/day=2026-05-01/n=1/m=01/b.csv", "",
		"in/day=2026-05-02/n=__HIVE_DEFAULT_PARTITION__/m=10/a.csv.gz", "name,id,new\nb,2,1.5\n")
	in := open(t, "in", Config{})
	if got, want := columns(in), "id int64, Name string, new Optional[float64], day Date, n Optional[int64], m string csvio.Partial()"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	want := `[{"id":1,"Name":"a","new":null,"day":"2026-05-01","n":1,"m":"01"} {"id":2,"Name":"b","new":1.5,"day":"2026-05-02","n":null,"m":"10"}]`
	if got := fmt.Sprint(lines(t, in, 5)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	write(t, "in/z.json", "{}")
	if _, err := Open(t.Context(), "in", Config{}); err == nil || !strings.Contains(err.Error(), "several formats") {
		t.Errorf("with JSON among the files: %v", err)
	}
}

// large returns a CSV file that is larger than a sample. Its column b has numbers except in one row.
func large(rows, odd int) string {
	var b strings.Builder
	b.WriteString("a,b,pad\n")
	for i := range rows {
		value := "1"
		if i == odd {
			value = "x"
		}
		fmt.Fprintf(&b, "%d,%s,%064x%s\n", i, value, i*i*7919, strings.Repeat("p", 130))
	}
	return b.String()
}

func TestSample(t *testing.T) {
	const rows = 40_000
	t.Chdir(t.TempDir())
	write(t, "late.csv", large(rows, rows-1), "early.csv", large(rows, 4000), "packed.csv.gz", large(rows, -1))
	for name, want := range map[string]string{"late.csv": "b int64", "early.csv": "b string", "packed.csv.gz": "b int64"} {
		in := open(t, name, Config{})
		if !strings.Contains(columns(in), want) || !in.Estimated || in.Sampled > rows*3/4 || in.Rows < rows*0.85 || in.Rows > rows*1.15 {
			t.Errorf("%s: %s, %d rows from a sample of %d (estimated: %t)", name, columns(in), in.Rows, in.Sampled, in.Estimated)
		}
	}
}

// TestSampleForHead expects the records that Head shows to be in the sample, which then still has few files.
func TestSampleForHead(t *testing.T) {
	t.Chdir(t.TempDir())
	for i := range 1001 {
		write(t, fmt.Sprintf("in/%04d.json", i), fmt.Sprintf(`{"a":1,"b":2,"c%d":3}`, i))
	}
	in := open(t, "in", Config{Records: 3})
	if all := lines(t, in, 3); !strings.Contains(all[2], `"c2":3`) || in.Sampled > 2*sampleFiles {
		t.Errorf("%s from a sample of %d", all, in.Sampled)
	}
}

// endless is a file of any size that repeats a line. It counts the bytes that are read.
type endless struct {
	line string
	read atomic.Int64
}

func (e *endless) ReadAt(p []byte, at int64) (int, error) {
	for i := range p {
		p[i] = e.line[(at+int64(i))%int64(len(e.line))]
	}
	e.read.Add(int64(len(p)))
	return len(p), nil
}

func TestReadsLittle(t *testing.T) {
	const size = 10 << 30
	file := &endless{line: `{"a":"` + strings.Repeat("x", 1015) + "\"}\n"}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(file, 0, size))
	}))
	defer server.Close()
	in := open(t, server.URL+"/data", Config{Records: 1})
	if want := int64(size / len(file.line)); len(lines(t, in, 1)) != 1 || in.Bytes != size || in.Rows < want*99/100 || in.Rows > want*101/100 {
		t.Errorf("%d bytes and %d rows, want about %d", in.Bytes, in.Rows, want)
	}
	if read := file.read.Load(); read > size/100 { // the server also fills the buffers of connections that are closed early
		t.Errorf("%d bytes were read", read)
	}
}

func TestRecordsThatFail(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "a.csv", "a,b\n1,2\n3,4\n5,6,7\n8,9\n")
	in := open(t, "a.csv", Config{})
	if want := "a.csv byte 12: the record has 3 fields"; !strings.Contains(in.Failure, want) {
		t.Errorf("the failure is %q, want %q", in.Failure, want)
	}
	if _, skipped, _ := in.Head(t.Context(), 3); skipped != in.Failure {
		t.Errorf("Head says %q", skipped)
	}
}

func TestTable(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "a.csv", "\x1b[2J,b,c\n漢字漢字,\"\u202ex\ny\",11\ne\u0301,"+strings.Repeat("長", 100)+",2\n")
	in := open(t, "a.csv", Config{})
	records, _, _ := in.Head(t.Context(), 2)
	want := `\x1b[2J   b` + strings.Repeat(" ", 40) + "c\n" + `漢字漢字  \u202ex\ny` + strings.Repeat(" ", 31) + "…\ne\u0301         " + strings.Repeat("長", 19) + "…  2\n"
	if got := in.Table(records, 52); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// FuzzLook checks that whatever is guessed reads what was sampled, and that all that is printed is well-formed.
func FuzzLook(f *testing.F) {
	for _, text := range []string{
		"a,\"b`\n\",-,,1\n1,2,3,4,5\n", "# c\nsep=;\n1,5;\"x\n", `{"a":{"":[1,{"-":null}]},"` + "\x1b\xff" + `":"\u202e"}`, "[[1],[", "{\"a\":[{\"b\":1,}]}\n3",
		"a,a,b\nx,y\n", "a,a,b\n,\n",
	} {
		f.Add(text, uint8(0))
		f.Add(text, uint8(1))
		f.Add(text, uint8(2))
	}
	name := filepath.Join(f.TempDir(), "in")
	f.Fuzz(func(t *testing.T, text string, as uint8) {
		write(t, name, text)
		in, err := Open(t.Context(), name, Config{Format: []string{"", CSV, JSON}[as%3]})
		if err != nil {
			return
		}
		source, err := in.Source()
		if err != nil {
			t.Fatal(err)
		}
		code := source.Code(in.Notes())
		if _, err := format.Source([]byte(code)); err != nil {
			t.Fatalf("%v\n%s", err, code)
		}
		records, skipped, err := in.Head(t.Context(), 1<<20)
		if in.Failure == "" && (err != nil || skipped != "") {
			t.Fatalf("%s: %v %s", columns(in), err, skipped)
		}
		for _, r := range records {
			if !json.Valid([]byte(r.JSON())) {
				t.Fatalf("not JSON: %s", r.JSON())
			}
		}
		if all := code + source.Summary("") + in.Table(records, 0); strings.ContainsAny(all, "\x1b\r\u202e\u009b") {
			t.Fatalf("a control character in %q", all)
		}
	})
}
