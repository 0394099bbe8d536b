package plugins

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestSumVariable(t *testing.T) {
	sumOf := func(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }
	program, other := write(t, []byte("old")), write(t, []byte("new"))
	inherit := func(sum string) {
		t.Helper()
		variable, err := SumVariable(program, func(string) (string, error) { return sum, nil })
		if err != nil {
			t.Fatal(err)
		}
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	expect := func(what, path, want string) {
		t.Helper()
		if got, err := programSum(path); err != nil || got != want {
			t.Errorf("%s: sum %s (%v), want %s", what, got, err, want)
		}
	}

	inherit("../no-sum")
	expect("a malformed variable", program, sumOf("old"))

	inherit(sumOf("inherited")) // not the file's sum, which shows that the file is not read
	expect("the same file", program, sumOf("inherited"))
	expect("another file", other, sumOf("new"))

	if err := os.Rename(other, program); err != nil {
		t.Fatal(err)
	}
	expect("a replaced file", program, sumOf("new"))
}
