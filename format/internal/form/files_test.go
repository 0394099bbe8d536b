package form_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/local"
)

// files returns a directory with files: names and texts, by turns.
func files(t *testing.T, namesAndTexts ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(namesAndTexts); i += 2 {
		path := filepath.Join(dir, namesAndTexts[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, path, namesAndTexts[i+1])
	}
	return dir
}

func expectIn[T any](t *testing.T, dir string, want []T, options ...jsonio.Option) {
	t.Helper()
	got, err := local.Collect(t.Context(), jsonio.ReadWith[T](engine.NewJob("read"), dir, options...))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s\ngot  %+v, %v\nwant %+v", read(t, dir, "part"), got, err, want)
	}
}

func expect[T any](t *testing.T, text string, want ...T) {
	t.Helper()
	expectIn(t, files(t, "part.json", text), want)
}

func refused[T any](t *testing.T, text, why string) {
	t.Helper()
	got, err := local.Collect(t.Context(), jsonio.Read[T](engine.NewJob("read"), files(t, "part.json", text)))
	if err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("%s\ngot %+v, %v, want an error with %q", text, got, err, why)
	}
}

// written returns the directory to which records were written.
func written[T any](t *testing.T, records []T, options ...sink.Option) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	if err := runJob(t, local.Config{}, func(job *engine.Job) { jsonio.WriteWith(engine.FromSlice(job, records), out, options...) }); err != nil {
		t.Fatal(err)
	}
	return out
}

type (
	// percent and interval validate what they read.
	percent  int
	interval struct {
		Low  int `json:"min"`
		High int `json:"max"`
	}
	// timeout is read from strings only.
	timeout time.Duration
	// price is written in units, and holds hundredths.
	price int
	// pair is an array.
	pair struct{ A, B int }
	// visit has both methods, and a default.
	visit struct {
		Country string `json:"cc"`
		Year    int    `json:"year"`
		State   state  `json:"state,omitempty"`
		Pages   int    `json:"n"`
	}
)

func (p *percent) UnmarshalJSON(text []byte) error {
	var n uint8
	err := json.Unmarshal([]byte(strings.Trim(string(text), `"`)), &n)
	if *p = percent(n); n > 100 {
		return errors.New("more than all")
	}
	return err
}

func (v *interval) UnmarshalJSON(text []byte) error {
	type plain interval
	if err := json.Unmarshal(text, (*plain)(v)); err != nil || v.Low < v.High {
		return err
	}
	return errors.New("empty interval")
}

func (d *timeout) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil {
		return err
	}
	parsed, err := time.ParseDuration(s)
	*d = timeout(parsed)
	return err
}

func (p price) MarshalJSON() ([]byte, error) { return json.Marshal(float64(p) / 100) }
func (p *price) UnmarshalJSON(text []byte) error {
	var units float64
	err := json.Unmarshal(text, &units)
	*p = price(100 * units)
	return err
}

func (p pair) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "[%d, %d]", p.A, p.B), nil }
func (p *pair) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]*int{&p.A, &p.B})
}

func (v visit) MarshalJSON() ([]byte, error) {
	type plain visit
	return json.Marshal(plain(v))
}

func (v *visit) UnmarshalJSON(text []byte) error {
	type plain visit
	v.Pages = 1
	return json.Unmarshal(text, (*plain)(v))
}

type (
	untagged[T any] struct{ V T }
	tagged[T any]   struct {
		V T `json:"value"`
	}
)

func TestOldFormBypassesNoValidation(t *testing.T) {
	for _, value := range []string{`101`, `"101"`, `1e3`, `70000`} {
		refused[untagged[percent]](t, `{"V":`+value+`}`, "is not valid")
		refused[tagged[percent]](t, `{"V":`+value+`}`, "is not valid")
	}
	for _, value := range []string{`{"max":1,"min":2}`, `{"Low":2,"High":1}`, `{"low":1,"high":2}`} {
		refused[interval](t, value, "empty interval")
		refused[tagged[interval]](t, `{"V":`+value+`}`, "empty interval")
	}
	refused[tagged[state]](t, `{"value":2}`, "is not valid")
	refused[untagged[state]](t, `{"V":"2"}`, "no state")
	refused[untagged[*state]](t, `{"V":2}`, "is not valid")
}

func TestOldForms(t *testing.T) {
	expect(t, `{"Low":1,"High":2} {"min":1,"max":3}`, interval{1, 2}, interval{1, 3})
	expect(t, `{"V":5} {"V":"5s"}`, untagged[timeout]{5}, untagged[timeout]{5e9})
	expect(t, `{"V":0} {"V":"paid"}`, untagged[state]{0}, untagged[state]{2})
	expect(t, `{"V":500} {"value":5} {"V":1,"VALUE":5}`, tagged[price]{500}, tagged[price]{500}, tagged[price]{500})
	expect(t, `{"V":{"V":500}} {"V":{"value":5}}`, tagged[tagged[price]]{tagged[price]{500}}, tagged[tagged[price]]{tagged[price]{500}})
	expect(t, `{"V":"MTIz"} {"V":"text"}`, untagged[json.RawMessage]{[]byte(`123`)}, untagged[json.RawMessage]{[]byte(`"text"`)})
	expect(t, `{"V":"MTIz"}`, map[string]json.RawMessage{"V": []byte(`"MTIz"`)})

	type Model struct{ ID int }
	type order struct {
		Model
		ID       int    `json:"order_no"`
		Password string `json:"-"`
		Hash     string `json:"password"`
	}
	want := order{Model: Model{1}, ID: 2, Hash: "h"}
	expect(t, `{"Model":{"ID":1},"ID":2,"Password":"secret","Hash":"h"} {"ID":1,"order_no":2,"Password":"h"}`, want, want)
}

// flag has a binary form only, which is never empty.
type flag struct{ bits byte }

func (f flag) MarshalBinary() ([]byte, error)     { return []byte{f.bits}, nil }
func (f *flag) UnmarshalBinary(data []byte) error { f.bits = data[0]; return nil }

func TestCodecsGetNoMissingValues(t *testing.T) {
	expect(t, `{} {"value":null} {"value":"AQ=="}`, tagged[flag]{}, tagged[flag]{}, tagged[flag]{flag{1}})
	expect(t, `{} {"value":null}`, tagged[[2]category]{}, tagged[[2]category]{})
}

func TestFletchTagWins(t *testing.T) {
	type row struct {
		A int      `fletch:"a" json:"x,omitempty,string"`
		B int      `fletch:"b" json:"-"`
		C int      `fletch:"-" json:"c"`
		V []string `fletch:"v,omitempty"`
		D int      `json:"d"`
	}
	if got, want := content(t, written(t, []row{{}})), `{"a":0,"b":0,"v,omitempty":null,"d":0}`+"\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	expect(t, `{"x":"9","A":1,"b":2,"c":3,"d":0,"v":["p"]} {"v,omitempty":["q"],"v":["p"]}`, row{A: 1, B: 2, V: []string{"p"}}, row{V: []string{"q"}})
}

func TestObjectsWithFreeKeys(t *testing.T) {
	const text = `{"V":{"red":1,"blue":2}} {"V":{}} {}`
	type pairs = []engine.KV[string, int64]
	expect(t, text, untagged[pairs]{pairs{{Key: "red", Value: 1}, {Key: "blue", Value: 2}}}, untagged[pairs]{pairs{}}, untagged[pairs]{})
	expect(t, text, untagged[map[string]int64]{map[string]int64{"red": 1, "blue": 2}}, untagged[map[string]int64]{map[string]int64{}}, untagged[map[string]int64]{})
}

// expectShapes reads two records from files of all shapes. If they may be arrays, an array of them needs RecordsAt.
func expectShapes[T any](t *testing.T, mayBeArrays bool, records ...T) {
	t.Helper()
	out := written(t, records)
	expectIn(t, out, records)
	lines := strings.Split(strings.TrimSpace(content(t, out)), "\n")
	array := "[" + strings.Join(lines, ",") + "]"
	expectIn(t, files(t, "part.json", `{"a":1,"in":`+array+`}`), records, jsonio.RecordsAt("in"))
	if !mayBeArrays {
		expect(t, array, records...)
	}
	if _, isRaw := any(records[0]).(json.RawMessage); !isRaw { // it would keep the spaces
		indented := strings.NewReplacer("{", "{\n  ", "[", "[\n  ", ",", ",\n  ", "}", "\n}")
		expect(t, indented.Replace(strings.Join(lines, "\n")), records...)
	}
}

func TestRecordsThatAreNoStructs(t *testing.T) {
	one := json.Number("1.0")
	expectShapes(t, false, map[string]any{"a": []any{one, nil}}, map[string]any{}, nil)
	expectShapes(t, false, map[int]state{10: 1, 9: 2}, map[int]state{})
	expectShapes[any](t, true, map[string]any{"a": map[string]any{"b": one}, "c": []any{one}}, []any{one, "s"}, "s", nil, one, map[string]any{})
	expectShapes[any](t, true, []any{map[string]any{"a": one}}, map[string]any{"a": one})
	expectShapes(t, true, json.RawMessage(`{"b":1,"a":[]}`), json.RawMessage(`[1]`), json.RawMessage(`"text"`))
	expectShapes(t, false, &tagged[state]{1}, &tagged[state]{2})
	expectShapes(t, false, new(1), nil)
	expectShapes(t, false, state(1), state(2))
	expectShapes(t, false, visit{"DE", 1, 1, 1}, visit{"FR", 2, 2, 2})
	expectShapes(t, false, &visit{"DE", 1, 1, 1}, nil)
	expectShapes(t, true, pair{1, 2}, pair{3, 4})
	expectShapes(t, true, &pair{1, 2}, &pair{3, 4})
	expectShapes(t, true, uuid{1}, uuid{2})
	expectShapes(t, false, net.IPv4(10, 0, 0, 1), net.IPv4(10, 0, 0, 2))
	expectShapes(t, false, struct {
		A int `json:"-"`
	}{})
}

func TestDirectories(t *testing.T) {
	type Place struct {
		Month int `json:"month"`
	}
	type row struct {
		*Place
		N      int     `json:"n"`
		State  state   `json:"state"`
		Before *state  `json:"before,omitempty"`
		Note   *string `json:"note"`
		Code   string  `json:"code,string"`
		Price  price   `json:"cost"`
		ID     int     `json:"order_no"`
	}
	rows := []row{{&Place{1}, 1, 1, new(state(2)), new("7"), `"x"`, 500, 3}, {nil, 2, 2, nil, nil, "", 250, 4}}
	sorted := func(dir string) []row {
		got, err := local.Collect(t.Context(), engine.SortBy(jsonio.Read[*row](engine.NewJob("read"), dir), engine.Asc(func(r *row) int { return r.N })))
		if err != nil || len(got) != 2 {
			t.Fatal(got, err)
		}
		return []row{*got[0], *got[1]}
	}
	for by, directory := range map[string]string{
		"State Before Note Code Price ID":      "State=1/Before=2/Note=7/Code=%22x%22/Price=500/ID=3",
		"state before note code cost order_no": "state=open/before=paid/note=7/code=%22x%22/cost=5/order_no=3",
		"month":                                "month=1",
	} {
		for _, out := range []string{written(t, rows, sink.By(strings.Fields(by)...)), written(t, []*row{&rows[0], &rows[1]}, sink.By(strings.Fields(by)...))} {
			if _, err := os.Stat(filepath.Join(out, directory)); err != nil {
				t.Error(err)
			}
			if got := sorted(out); !reflect.DeepEqual(got, rows) {
				t.Errorf("by %s\ngot  %+v\nwant %+v", by, got, rows)
			}
		}
	}
	expectIn(t, files(t, "id=9/month=01/part.json", `{}`), []row{{Place: &Place{1}}})

	type crossed struct {
		ID    int    `json:"order_no"`
		Key   int    `json:"ID"`
		Name  string `json:"shown"`
		Login string `json:"name,omitempty"`
	}
	want := []crossed{{ID: 1, Key: 2, Name: "Ann"}}
	expectIn(t, written(t, want, sink.By("ID", "Name")), want)
}

func TestDirectoriesOfRecordsWithMethods(t *testing.T) {
	visits := []visit{{"12", 2026, 2, 3}}
	expectIn(t, written(t, visits, sink.By("Country", "State")), visits)
	expectIn(t, written(t, visits, sink.By("cc", "state")), visits)
	expectIn(t, written(t, []visit{{}}, sink.By("Country", "State")), []visit{{}})
	expectIn(t, written(t, []*visit{&visits[0]}, sink.By("year")), []*visit{&visits[0]})
	expectIn(t, written(t, []interval{{1, 2}}, sink.By("Low")), []interval{{1, 2}})
	expectIn(t, files(t, "Country=12/State=2/part.json", `{"Year":2026,"Pages":3}`), visits) // in the old form
	expectIn(t, files(t, "cc=12/year=02026/state=paid/part.json", `{"n":3} { } {"CC":"FR"}`), append(visits, visit{"12", 2026, 2, 1}, visit{"FR", 2026, 2, 1}))
}

func TestWarnsOfMembersThatNoRecordHas(t *testing.T) {
	type row struct {
		ID     int             `json:"order_no"`
		Old    int             `json:"new"`
		Rare   int             `json:"rare,omitempty"`
		State  *state          `json:"state"`
		Inner  tagged[int]     `json:"inner"`
		Counts map[string]*int `json:"counts"`
	}
	job := engine.NewJob("warn")
	jsonio.Write(jsonio.Read[row](job, files(t, "in.json", `{"Old":2,"inner":{},"counts":{"a":1}}`)), filepath.Join(t.TempDir(), "out"))
	result, err := local.Run(t.Context(), job, local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, warning := range result.Warnings {
		got = append(got, regexp.MustCompile(`has the field (.*?),`).FindStringSubmatch(warning)[1])
	}
	if want := []string{"inner.value", "order_no", "state"}; !reflect.DeepEqual(got, want) {
		t.Errorf("warnings %q, want some about %s", result.Warnings, want)
	}
}

// A record that can't be read leaves nothing behind in the others, whether the parser or a method refuses it.
func TestQuarantine(t *testing.T) {
	type row struct {
		*Origin
		Counts map[int]state `json:"counts,omitempty"`
		Any    any           `json:"any,omitempty"`
		Range  *interval     `json:"range,omitempty"`
	}
	good := []string{`{"counts":{"1":"open"}}`, `{"addr":"::1","port":"1"}`, `{"any":[1],"range":{"min":1,"max":2}}`}
	bad := []string{
		`{"addr":"x"}`, `{"port":"1","counts":{"1":"open","x":"paid"}}`, `{"counts":{"1":"open","2":"lost"}}`, `{"any":{"a":1},"port":"x"}`,
		`{"counts":{"1":"open","2":}}`, `{"any":1,"range":{"min":2,"max":1}}`, `null`,
	}
	var text, want string
	for i, line := range bad {
		text, want = text+good[i%3]+"\n"+line+"\n", want+good[i%3]+"\n"
	}
	out := filepath.Join(t.TempDir(), "out")
	if err := runJob(t, local.Config{MaxFailedRecords: len(bad)}, func(job *engine.Job) {
		jsonio.Write(jsonio.Read[*row](job, files(t, "in.jsonl", text)), out)
	}); err != nil {
		t.Fatal(err)
	}
	if got, failed := content(t, out), read(t, out, "_quarantine"); got != want || strings.Count(failed, "\n") != len(bad) {
		t.Errorf("got\n%swant\n%squarantined\n%s", got, want, failed)
	}
}

// Tasks must agree on where records begin, also if these may be objects or arrays.
func TestLargeIndentedFileOfAnyValues(t *testing.T) {
	const n = 3000
	pad := strings.Repeat("x", 1000)
	text := strings.Repeat("{\n  \"a\": [\n    {\n      \"b\": \""+pad+"\"\n    }\n  ]\n}\n[\n  [\n    \""+pad+"\"\n  ]\n]\n", n)
	got, err := local.Collect(t.Context(), jsonio.Read[any](engine.NewJob("read"), files(t, "in.json", text)))
	if err != nil || len(got) != 2*n {
		t.Errorf("%d records, %v", len(got), err)
	}
}
