package content

import "testing"

func TestMultiline(t *testing.T) {
	for text, want := range map[string]bool{
		"": false, "1\n[": false, "{}\n{}": false, `{"a":"\"}{","b":[{},{}]}` + "\n{": false, "{\"a\":{\n": true,
		Mark + " [1": true, `{"a":{"b":"\\"}}{"a`: true, "{}, {}\n": true,
	} {
		was := false
		for n := range len(text) + 1 {
			is := Multiline([]byte(text[:n]))
			if was && !is || n == len(text) && is != want {
				t.Errorf("%q: %v", text[:n], is)
			}
			was = is
		}
	}
}
