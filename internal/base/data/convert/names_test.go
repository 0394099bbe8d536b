package convert

import "testing"

func TestFallbackName(t *testing.T) {
	for name, want := range map[string]string{
		"v,omitempty": "v", "v,string,omitzero": "v", "price, net,omitempty": "price, net", "string,string": "string",
		"v": "", "string": "", "price, net": "", "v,": "", "v, omitempty": "", "v,omitempty,net": "", ",omitempty": "", "": "",
	} {
		if got, ok := FallbackName(name); ok != (want != "") || ok && got != want {
			t.Errorf("FallbackName(%q) = %q, %v, want %q", name, got, ok, want)
		}
	}
}
