package form_test

import (
	"bytes"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"iter"
	"math/big"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// state is an enum whose zero value is not valid.
type state int

var states = []string{"", "open", "paid"}

func (s state) MarshalText() ([]byte, error) {
	if s < 1 || int(s) >= len(states) {
		return nil, fmt.Errorf("no state %d", s)
	}
	return []byte(states[s]), nil
}

func (s *state) UnmarshalText(text []byte) error {
	if *s = state(slices.Index(states, string(text))); *s < 1 {
		return fmt.Errorf("no state %q", text)
	}
	return nil
}

type uuid [16]byte

func (u uuid) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, u[:]), nil }
func (u *uuid) UnmarshalText(text []byte) error {
	id, err := hex.DecodeString(string(text))
	copy(u[:], id)
	return err
}

// category contains itself, so it needs a codec.
type category struct {
	Name   string    `json:"name"`
	Parent *category `json:"parent,omitempty"`
}

func init() {
	engine.RegisterCodec(func(c category) (json.RawMessage, error) { return json.Marshal(c) }, func(text json.RawMessage) (c category, err error) {
		err = json.Unmarshal(text, &c)
		return c, err
	})
}

type (
	audit struct {
		Created time.Time  `json:"created"`
		Deleted *time.Time `json:"deleted,omitempty"`
	}
	// Origin is embedded by pointer.
	Origin struct {
		Addr netip.Addr `json:"addr"`
		Port int        `json:"port,string"`
	}
	address struct {
		City  string    `json:"city"`
		Since time.Time `json:"since,omitzero"`
	}
	invoice struct {
		audit
		*Origin
		ID       uuid                `json:"id"`
		Customer string              `json:"customer"`
		State    state               `json:"state"`
		Before   *state              `json:"before"`
		Note     *string             `json:"note,omitempty"`
		Address  *address            `json:"address"`
		Labels   map[string]string   `json:"labels"`
		Counts   map[int]*int64      `json:"counts,omitempty"`
		Seen     map[string]struct{} `json:"seen,omitempty"`
		Extra    map[string]any      `json:"extra,omitempty"`
		Raw      json.RawMessage     `json:"raw"`
		Total    *big.Int            `json:"total"`
		Coupon   sql.NullString      `json:"coupon"`
		Category category            `json:"category"`
		Password string              `json:"-"`
	}
)

const invoices = `{"created":"2026-05-01T10:00:00Z","addr":"10.0.0.1","port":"80","id":"000102030405060708090a0b0c0d0e0f","customer":"ann","state":"paid","before":"open","note":"n","address":{"city":"Oslo","since":"2020-01-01T00:00:00Z"},"labels":{"a":"1","b":""},"counts":{"10":1,"9":null},"seen":{"x":{}},"extra":{"big":12345678901234567890.10,"list":[true,null,"s"],"none":null},"raw":{"z":1,"a":[2]},"total":123456789012345678901234567890,"coupon":{"String":"c","Valid":true},"category":{"name":"b","parent":{"name":"a"}}}
{"created":"2026-05-02T10:00:00Z","deleted":"2026-05-03T10:00:00Z","id":"00000000000000000000000000000000","customer":"bob","state":"open","before":null,"address":null,"labels":null,"raw":null,"total":null,"coupon":{"String":"","Valid":false},"category":{"name":""}}
{"created":"2026-05-02T10:00:00Z","id":"ff000000000000000000000000000000","customer":"cy","state":"open","before":null,"address":null,"labels":{},"raw":"text","total":-1,"coupon":{"String":"","Valid":false},"category":{"name":"c"}}
`

// runJob runs the job that declare makes, with checks.
func runJob(t *testing.T, config local.Config, declare func(*engine.Job)) error {
	t.Helper()
	job := engine.NewJob("types")
	declare(job)
	config.Check = true
	_, err := local.Run(t.Context(), job, config)
	return err
}

// content returns the parts of an output.
func content(t *testing.T, dir string) string { return read(t, dir, "part-") }

// read returns the files below a directory whose names have a prefix.
func read(t *testing.T, dir, prefix string) (text string) {
	t.Helper()
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasPrefix(d.Name(), prefix) {
			return err
		}
		data, err := os.ReadFile(path)
		text += string(data)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return text
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestServiceStructThroughEveryFormat(t *testing.T) {
	in := filepath.Join(t.TempDir(), "in.jsonl")
	write(t, in, invoices)
	type reader = func(*engine.Job, string) engine.Dataset[invoice]
	natural := []sink.Option{sink.Natural()}
	for name, c := range map[string]struct {
		write   func(engine.Dataset[invoice], string, ...sink.Option)
		options []sink.Option
		read    reader
	}{
		"parquet": {parquetio.WriteWith[invoice], nil, func(j *engine.Job, p string) engine.Dataset[invoice] { return parquetio.Read[invoice](j, p) }},
		"arrow":   {arrowio.WriteWith[invoice], nil, func(j *engine.Job, p string) engine.Dataset[invoice] { return arrowio.Read[invoice](j, p) }},
		"csv":     {csvio.WriteWith[invoice], nil, func(j *engine.Job, p string) engine.Dataset[invoice] { return csvio.Read[invoice](j, p) }},
		"json by": {jsonio.WriteWith[invoice], []sink.Option{sink.By("Customer", "state")}, func(j *engine.Job, p string) engine.Dataset[invoice] {
			return jsonio.Read[invoice](j, p)
		}},
		"natural parquet": {parquetio.WriteWith[invoice], natural, func(j *engine.Job, p string) engine.Dataset[invoice] {
			return parquetio.Read[invoice](j, p, source.Natural())
		}},
		"natural arrow": {arrowio.WriteWith[invoice], natural, func(j *engine.Job, p string) engine.Dataset[invoice] {
			return arrowio.ReadWith[invoice](j, p, source.Natural())
		}},
		"natural csv": {csvio.WriteWith[invoice], natural, func(j *engine.Job, p string) engine.Dataset[invoice] {
			return csvio.Read[invoice](j, p, source.Natural())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			between, out := filepath.Join(t.TempDir(), "between"), filepath.Join(t.TempDir(), "out")
			if err := runJob(t, local.Config{}, func(job *engine.Job) {
				byID := engine.KeyBy(jsonio.Read[invoice](job, in), func(v invoice) uuid { return v.ID })
				c.write(engine.GroupByKey(byID, func(_ uuid, all iter.Seq[invoice]) iter.Seq[invoice] { return all }), between, c.options...)
			}); err != nil {
				t.Fatal(err)
			}
			if err := runJob(t, local.Config{}, func(job *engine.Job) {
				jsonio.Write(engine.SortBy(c.read(job, between), engine.Asc(func(v invoice) string { return v.Customer })), out)
			}); err != nil {
				t.Fatal(err)
			}
			if got := content(t, out); got != invoices {
				t.Errorf("got\n%s\nwant\n%s\nby way of\n%.2000q", got, invoices, content(t, between))
			}
		})
	}
}

func TestReadsWhatEncodingJSONReads(t *testing.T) {
	in := filepath.Join(t.TempDir(), "in.jsonl")
	text := invoices + `{"CUSTOMER":"only","Password":"secret","created":null,"state":null,"unknown":1}` + "\n"
	write(t, in, text)
	var want []*invoice
	d := json.NewDecoder(strings.NewReader(text))
	for d.UseNumber(); d.More(); {
		want = append(want, new(invoice))
		if err := d.Decode(want[len(want)-1]); err != nil {
			t.Fatal(err)
		}
	}
	got, err := local.Collect(t.Context(), jsonio.Read[*invoice](engine.NewJob("read"), in))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %s, %v\nwant %s", toJSON(got), err, toJSON(want))
	}
}

func toJSON(v any) string {
	var b bytes.Buffer
	if err := json.NewEncoder(&b).Encode(v); err != nil {
		return fmt.Sprintf("%+v", v)
	}
	return strings.TrimSpace(b.String())
}

type legacy struct {
	Base
	ID     uuid           `json:"id"`
	State  state          `json:"state"`
	Coupon sql.NullString `json:"coupon"`
	Secret string         `json:"-"`
}

// Base is embedded.
type Base struct {
	N int `json:"number"`
}

func TestFormsInCSV(t *testing.T) {
	for want, options := range map[string][]sink.Option{
		"Base.N,ID,State,Coupon.String,Coupon.Valid,Secret\n" + `7,"[1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0]",2,,false,s` + "\n": nil,
		"number,id,state,coupon\n7,01000000000000000000000000000000,paid,\n":                                              {sink.Natural()},
	} {
		out := filepath.Join(t.TempDir(), "out")
		if err := runJob(t, local.Config{}, func(job *engine.Job) {
			csvio.WriteWith(engine.FromSlice(job, []legacy{{Base: Base{7}, ID: uuid{1}, State: 2, Secret: "s"}}), out, options...)
		}); err != nil {
			t.Fatal(err)
		}
		if got := content(t, out); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		if _, err := local.Collect(t.Context(), csvio.Read[legacy](engine.NewJob("read"), out)); options != nil && (err == nil || !strings.Contains(err.Error(), "source.Natural()")) {
			t.Errorf("error %v, want one that names the option", err)
		}
	}
}

// wrappedNull has a text that can't tell null from an empty string.
type wrappedNull struct{ sql.NullString }

func (n wrappedNull) MarshalText() ([]byte, error) { return []byte(n.String), nil }
func (n *wrappedNull) UnmarshalText(text []byte) error {
	n.String, n.Valid = string(text), len(text) > 0
	return nil
}

func TestNaturalNullIsNotEmpty(t *testing.T) {
	out, want := filepath.Join(t.TempDir(), "out"), []wrappedNull{{}, {sql.NullString{Valid: true}}}
	if err := runJob(t, local.Config{}, func(job *engine.Job) { arrowio.WriteWith(engine.FromSlice(job, want), out, sink.Natural()) }); err != nil {
		t.Fatal(err)
	}
	if got, err := local.Collect(t.Context(), arrowio.ReadWith[wrappedNull](engine.NewJob("read"), out, source.Natural())); !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestWhereOnEncodedColumn(t *testing.T) {
	type row struct{ Total *big.Int }
	out := filepath.Join(t.TempDir(), "out")
	if err := runJob(t, local.Config{}, func(job *engine.Job) {
		parquetio.Write(engine.FromSlice(job, []row{{big.NewInt(5)}, {big.NewInt(100)}}), out)
	}); err != nil {
		t.Fatal(err)
	}
	where := func(comparison string, value any) ([]row, error) {
		return local.Collect(t.Context(), parquetio.Read[row](engine.NewJob("read"), out, parquetio.Where("Total", comparison, value)))
	}
	if got, err := where("=", big.NewInt(100)); err != nil || len(got) != 1 || got[0].Total.Int64() != 100 {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := where(">", "9"); err == nil || !strings.Contains(err.Error(), "use engine.Filter") {
		t.Errorf("got %v, %v, want an error", got, err)
	}
}

func TestValueThatItsTypeRefuses(t *testing.T) {
	in := filepath.Join(t.TempDir(), "in.jsonl")
	write(t, in, `{"number":1,"state":"open"}`+"\n"+`{"number":2,"state":"lost"}`+"\n"+`{"number":3,"state":"paid"}`+"\n")
	out := filepath.Join(t.TempDir(), "out")
	numbers := func(job *engine.Job) {
		jsonio.Write(engine.Map(jsonio.Read[legacy](job, in), func(v legacy) int { return v.N }), out)
	}
	const why = `field State (form_test.state): "lost" is not valid: no state "lost"`
	if err := runJob(t, local.Config{}, numbers); err == nil || !strings.Contains(err.Error(), "in.jsonl byte 28") || !strings.Contains(err.Error(), why) {
		t.Errorf("error %v, want one with the place and %s", err, why)
	}
	if err := runJob(t, local.Config{MaxFailedRecords: 1}, numbers); err != nil {
		t.Fatal(err)
	}
	if got, failed := content(t, out), read(t, out, "_quarantine"); got != "1\n3\n" || !strings.Contains(failed, `"offset":28,"record":"{\"number\":2,\"id\":null,\"state\":\"lost\"`) {
		t.Errorf("got %q, and quarantined %s", got, failed)
	}
	err := runJob(t, local.Config{}, func(job *engine.Job) { jsonio.Write(engine.FromSlice(job, []legacy{{State: 9}}), out+"2") })
	if err == nil || !strings.Contains(err.Error(), "field State (form_test.state): no state 9") {
		t.Errorf("error %v, want one with the field and the method's error", err)
	}
}

// A fold may change its first argument, although another operator reads the same maps and pointers.
func TestReduceOwnsMapsAndPointers(t *testing.T) {
	type totals struct {
		ByDay map[int]*big.Int
		Link  *url.URL
	}
	job := engine.NewJob("fold")
	shared := totals{ByDay: map[int]*big.Int{1: big.NewInt(1)}, Link: &url.URL{Scheme: "https", Host: "a"}}
	values := engine.Map(engine.Range(job, 0, 30_000), func(n int64) engine.KV[int64, totals] { return engine.Pair(n%10_000, shared) })
	got, err := local.CollectWith(t.Context(), engine.Reduce(values, func(a, b totals) totals {
		for day, n := range b.ByDay {
			a.ByDay[day].Add(a.ByDay[day], n)
		}
		a.Link.Host += b.Link.Host
		return a
	}), local.Config{MemoryBytes: 64 << 20})
	if err != nil || len(got) != 10_000 {
		t.Fatal(len(got), err)
	}
	for _, r := range got {
		if r.Value.ByDay[1].Int64() != 3 || r.Value.Link.String() != "https://aaa" {
			t.Fatalf("key %d has %v", r.Key, r.Value)
		}
	}
}

func TestChangedMapStaysInItsBranch(t *testing.T) {
	changed, same := filepath.Join(t.TempDir(), "changed"), filepath.Join(t.TempDir(), "same")
	err := runJob(t, local.Config{}, func(job *engine.Job) {
		objects := engine.FromSlice(job, []map[string]any{{"a": 1}})
		jsonio.Write(engine.Map(objects, func(m map[string]any) map[string]any { m["b"] = 2; return m }), changed)
		jsonio.Write(objects, same)
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := content(t, changed) + content(t, same); got != `{"a":1,"b":2}`+"\n"+`{"a":1}`+"\n" {
		t.Errorf("got\n%s", got)
	}
}

func TestDataWithoutSchema(t *testing.T) {
	in, out := filepath.Join(t.TempDir(), "in.json"), filepath.Join(t.TempDir(), "out")
	write(t, in, `[{"n": 10, "z": {"b": 1e400, "a": "\u0000<é"}}, {"n": 9.50, "l": [[], {}]}, {"n": -12345678901234567890123}]`)
	if err := runJob(t, local.Config{}, func(job *engine.Job) {
		jsonio.Write(engine.SortBy(jsonio.Read[map[string]any](job, in), engine.Asc(func(m map[string]any) any { return m["n"] })), out)
	}); err != nil {
		t.Fatal(err)
	}
	want := `{"n":-12345678901234567890123}` + "\n" + `{"l":[[],{}],"n":9.50}` + "\n" + `{"n":10,"z":{"a":"\u0000<é","b":1e400}}` + "\n"
	if got := content(t, out); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
