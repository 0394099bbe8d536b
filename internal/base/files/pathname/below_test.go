package pathname

import "testing"

func TestAbsoluteGlobKeepsItsSlash(t *testing.T) {
	if got := below("/data", "in/*/"); got != "/data/in/*/" {
		t.Errorf("got %s", got)
	}
}
