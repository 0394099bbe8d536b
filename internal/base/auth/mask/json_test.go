package mask

import (
	"encoding/json"
	"strings"
	"testing"
)

func jsonMask() *Mask {
	return New([]string{"KEY=open<sesame>", "PIN=4711", `LOGIN={"user":"ann","pin":99}`})
}

func TestJSON(t *testing.T) {
	for text, want := range map[string]string{
		`{"a": [1, true, null], "a": "b"}` + "\n": `{"a": [1, true, null], "a": "b"}` + "\n",
		`{"key":"is open<sesame>!","n":1}`:        `{"key":"is ***!","n":1}`,
		`{"open<sesame>":1}`:                      `{"***":1}`,
		`["\u0034\u0037\u0031\u0031"]`:            `["***"]`,
		`{"pin": 4711, "more":[1,-147115,2]}`:     `{"pin": "***", "more":[1,"-1***5",2]}`,
		`{"n":1,"login":{"user":"ann","pin":99}}`: `{"n":1,"login":{"***":"***","***":"***"}}`,
		`{"cut":"4711`:                            `{"cut":"***`,
	} {
		if have := jsonMask().JSON(text); have != want {
			t.Errorf("%s became %s, want %s", text, have, want)
		}
	}
}

func FuzzJSON(f *testing.F) {
	f.Add(`{"pin": 4711, "login":{"user":"ann","pin":99}, "key":"\u0034711"}`)
	m := jsonMask()
	f.Fuzz(func(t *testing.T, text string) {
		masked := m.JSON(text)
		if json.Valid([]byte(text)) && !json.Valid([]byte(masked)) || strings.Contains(masked, "4711") {
			t.Errorf("%q became %q", text, masked)
		}
	})
}
