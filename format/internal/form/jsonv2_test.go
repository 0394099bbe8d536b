//go:build goexperiment.jsonv2

package form_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/local"
)

type (
	email    string // can only be written
	appended string
	euros    int64  // in cents
	deferred string // leaves the work to MarshalText
	streamed struct{ Name string }
	// Card hides its number also where it is embedded.
	Card struct{ Number string }
)

func (email) MarshalJSON() ([]byte, error) { return []byte(`"the older method"`), nil }
func (email) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.String("xxx"))
}

func (appended) AppendText(dst []byte) ([]byte, error) { return append(dst, "xxx"...), nil }

func (c euros) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.Float(float64(c) / 100))
}

func (c *euros) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	token, err := d.ReadToken()
	if err != nil {
		return err
	}
	f, err := token.Float()
	*c = euros(f * 100)
	return err
}

func (deferred) MarshalJSONTo(*jsontext.Encoder) error { return errors.ErrUnsupported }
func (deferred) MarshalText() ([]byte, error)          { return []byte("xxx"), nil }

func (s streamed) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.String(s.Name))
}

func (Card) MarshalJSONTo(e *jsontext.Encoder) error { return e.WriteToken(jsontext.String("xxx")) }

func TestStreamingMethodsWrite(t *testing.T) {
	type row struct {
		A email
		B map[string][]*email
		C any
		D appended
		E deferred
		F euros
		G struct{ Card }
	}
	const secret = "secret"
	r := row{secret, map[string][]*email{"a": {new(email(secret))}}, email(secret), secret, secret, 1250, struct{ Card }{Card{secret}}}
	want, err := json.Marshal(r)
	if got := content(t, written(t, []row{r})); err != nil || got != string(want)+"\n" {
		t.Errorf("got  %s\nwant %s, %v", got, want, err)
	}
	type mixed struct {
		Card
		N int
	}
	if got := content(t, written(t, []mixed{{Card{secret}, 1}})); got != `{"Card":"xxx","N":1}`+"\n" {
		t.Error(got)
	}
	type flat struct {
		A email
		F euros
	}
	if got := csvOf(t, flat{secret, 1250}, sink.Natural()); got != "A,F\nxxx,12.5\n" {
		t.Error(got)
	}
	expectRefusedInJSON(t, func(s string) streamed { return streamed{s} })
}

func TestStreamingMethodsRead(t *testing.T) {
	expect(t, `{"Group":1,"V":[12,0.5]}`, holder[[]euros]{1, []euros{1200, 50}})
}

// loose reads itself, so the options of its tags are those of encoding/json.
type loose struct {
	Day  int            `json:"day"`
	Rest map[string]int `json:",embed"`
}

func (l *loose) UnmarshalJSON(text []byte) error {
	type plain loose
	return json.Unmarshal(text, (*plain)(l))
}

func (l loose) MarshalJSON() ([]byte, error) {
	type plain loose
	return json.Marshal(plain(l))
}

func TestNewTagOptions(t *testing.T) {
	type rest struct {
		Rest map[string]int `json:",embed"`
	}
	type strict struct {
		N int `json:"n,case:strict"`
	}
	type formatted struct {
		B []byte `json:"b,format:hex"`
	}
	refused[holder[[]rest]](t, "", "json option embed")
	refused[strict](t, `{"N":1}`, "json option case:strict")
	refused[*formatted](t, `{"b":"abcd"}`, "json option format:hex")
	err := runJob(t, local.Config{}, func(job *engine.Job) {
		jsonio.Write(engine.FromSlice(job, []rest{{}}), filepath.Join(t.TempDir(), "out"))
	})
	if !strings.Contains(fmt.Sprint(err), "MarshalJSON") {
		t.Errorf("error %v, want one that names the method", err)
	}

	advised := []loose{{1, map[string]int{"a": 2}}}
	expectIn(t, files(t, "day=1/part.json", `{"a":2}`), advised)
	if got := content(t, written(t, advised)); got != `{"day":1,"a":2}`+"\n" {
		t.Error(got)
	}

	type ignored struct {
		Base `json:",embed"`
		A    map[string]int `json:",inline"`
		B    map[string]int `json:",unknown"`
		C    int            `json:"c_d,case:ignore"`
		D    int            `json:"'a,b'"`
		E    strict
	}
	row := ignored{Base{1}, map[string]int{"a": 2}, map[string]int{"b": 3}, 4, 5, strict{6}}
	if got := content(t, written(t, []ignored{row})); got != toJSON(row)+"\n" {
		t.Errorf("got %s, want %s", got, toJSON(row))
	}
}
