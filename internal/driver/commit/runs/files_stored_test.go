package runs

import "testing"

// A job whose commit is decided finishes it after an upgrade, with the text that its masters have stored.
func TestStoredFilesAreDecoded(t *testing.T) {
	files, inputs, err := DecodeFiles(`{"0a1b":{"from":"3","to":"7"},"inputs":{"inputs":"bGVkZ2Vy"}}`)
	if err != nil || len(files) != 1 || files["0a1b"].To != "7" || string(inputs) != "ledger" {
		t.Errorf("the files are %+v, and the inputs %q: %v", files, inputs, err)
	}
}
