//go:build go1.27 && goexperiment.jsonv2

package form_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"testing"

	"fletch/format/sink"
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
