package form_test

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

const (
	latin1         = "M\xfcller"
	encodingOption = `source.Encoding("windows-1252")`
)

type (
	asText struct{ Name string }
	asJSON struct{ Name string }
)

func (v asText) MarshalText() ([]byte, error)     { return []byte(v.Name), nil }
func (v *asText) UnmarshalText(text []byte) error { v.Name = string(text); return nil }
func (v asJSON) MarshalJSON() ([]byte, error)     { return json.Marshal(v.Name) }
func (v *asJSON) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &v.Name) }

type holder[T any] struct {
	Group int
	V     T
}

// expectRefused makes a value of each of three names. Only the second must fail, and the job may quarantine it.
func expectRefused[T any](
	t *testing.T, to func(engine.Dataset[holder[T]], string, ...sink.Option), advice string, value func(name string) T,
) {
	t.Helper()
	for _, options := range [][]sink.Option{nil, {sink.By("Group")}, {sink.FileRows(1)}} {
		run := func(config local.Config, names ...string) (string, error) {
			out := filepath.Join(t.TempDir(), "out")
			return out, runJob(t, config, func(job *engine.Job) {
				hold := func(name string) holder[T] { return holder[T]{V: value(name)} }
				to(engine.Map(engine.FromSlice(job, names), hold), out, options...)
			})
		}
		names := []string{"Müller", latin1, "M\ufffdller"}
		if _, err := run(local.Config{}, names...); err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%T: error %v, want one with %s", value(""), err, advice)
		}
		got, err := run(local.Config{MaxFailedRecords: 1}, names...)
		want, errWithout := run(local.Config{}, names[0], names[2])
		if err != nil || errWithout != nil {
			t.Fatalf("%T: %v, %v", value(""), err, errWithout)
		}
		if content(t, got) != content(t, want) || strings.Count(read(t, got, "_quarantine"), "\n") != 1 {
			t.Errorf("%T: got %q, and the quarantine %s", value(""), content(t, got), read(t, got, "_quarantine"))
		}
	}
}

func expectRefusedInJSON[T any](t *testing.T, value func(name string) T) {
	t.Helper()
	expectRefused(t, jsonio.WriteWith[holder[T]], encodingOption, value)
}

func TestWritingAltersNoText(t *testing.T) {
	expectRefusedInJSON(t, func(s string) string { return s })
	expectRefusedInJSON(t, func(s string) map[string]int { return map[string]int{s: 1} })
	expectRefusedInJSON(t, func(s string) []*holder[string] { return []*holder[string]{nil, {V: s}} })
	expectRefusedInJSON(t, func(s string) asText { return asText{s} })
	expectRefusedInJSON(t, func(s string) asJSON { return asJSON{s} })
	expectRefusedInJSON(t, func(s string) json.RawMessage { return json.RawMessage(`"` + s + `"`) })
	expectRefusedInJSON(t, func(s string) any { return map[string]any{s: 1} })
	expectRefusedInJSON(t, func(s string) any { return []string{s} })
	expectRefused(t, csvio.WriteWith[holder[any]], encodingOption, func(s string) any { return []string{s} })
}

// The search for the record on which the function fails does not look for refused ones.
func TestRefusedRecordsAfterAFailedFunction(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	err := runJob(t, local.Config{MaxFailedRecords: 4}, func(job *engine.Job) {
		names := engine.FromSlice(job, []string{"a", latin1, "", latin1, "b", ""})
		jsonio.Write(engine.Map(names, func(name string) string { return name[:1] + name[1:] }), out)
	})
	if err != nil || content(t, out) != "\"a\"\n\"b\"\n" || strings.Count(read(t, out, "_quarantine"), "\n") != 4 {
		t.Fatal(err, read(t, out, ""))
	}
}

func TestMapWithKeyTwiceInParquet(t *testing.T) {
	type pairs = []engine.KV[string, int]
	expectRefused(t, parquetio.WriteWith[holder[pairs]], `parquetio.AsList("V")`, func(s string) pairs {
		if s == latin1 {
			return pairs{{Key: "a"}, {Key: "a"}}
		}
		return pairs{{Key: "a"}, {Key: s}}
	})
}

func TestOtherBytesPassThroughCSV(t *testing.T) {
	type row struct {
		Name  string
		Names []string
		Count map[string]int
	}
	want := []row{{latin1, []string{latin1}, map[string]int{latin1: 1}}}
	out := filepath.Join(t.TempDir(), "out")
	if err := runJob(t, local.Config{}, func(job *engine.Job) { csvio.Write(engine.FromSlice(job, want), out) }); err != nil {
		t.Fatal(err)
	}
	got, err := local.Collect(t.Context(), csvio.Read[row](engine.NewJob("read"), out))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestReadingAltersNoText(t *testing.T) {
	for name, why := range map[string]string{latin1: encodingOption, `M\udcfcller`: "half a surrogate pair"} {
		value, key := `{"Group":0,"V":"`+name+`"}`, `{"Group":0,"V":{"`+name+`":1}}`
		refused[holder[string]](t, value, why)
		refused[holder[any]](t, value, why)
		refused[holder[asText]](t, value, why)
		refused[holder[asJSON]](t, value, why)
		refused[holder[map[string]int]](t, key, why)
		refused[holder[any]](t, key, why)
		expect(t, value, holder[json.RawMessage]{V: json.RawMessage(`"` + name + `"`)})
		expect(t, `{"Group":1,"`+name+`":{"`+name+`":"`+name+`"},"V":"a"}`, holder[string]{1, "a"})
	}
	refused[struct{ Größe *int }](t, "{\"Gr\xf6\xdfe\":1}", encodingOption)
}
