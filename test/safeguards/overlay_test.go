//go:build integration

package safeguards

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// variable names the safeguard that is switched off in a test binary.
const variable = "FLETCH_SAFEGUARD_OFF"

// switches is added to each package that has safeguards.
const switches = `package %s

import "os"

var safeguardOff = os.Getenv("` + variable + `")
`

// overlay creates an overlay of the repository at root with a switch at each safeguard. So one build of a package's tests is enough for all
// its safeguards. It returns the overlay's file, for go build.
func overlay(root, dir string, table []file) (string, error) {
	files := map[string]string{} // name in the repository -> text
	var outdated error
	for _, f := range table {
		if files[f.name] != "" {
			return "", fmt.Errorf("%s is listed twice, which would leave out its first safeguards", f.name)
		}
		b, err := os.ReadFile(filepath.Join(root, f.name))
		if err != nil {
			return "", err
		}
		text := string(b)
		files[filepath.Join(filepath.Dir(f.name), "safeguard_off.go")] = fmt.Sprintf(switches, packageOf(text))
		for _, s := range f.safeguards {
			switched, err := s.insert(text, f.id(&s))
			if err != nil {
				outdated = errors.Join(outdated, fmt.Errorf("%s: %w", f.id(&s), err))
				continue
			}
			text = switched
		}
		files[f.name] = text
	}
	if outdated != nil {
		return "", outdated
	}
	replace := map[string]string{}
	for name, text := range files {
		to := filepath.Join(dir, strings.ReplaceAll(name, "/", "+"))
		if err := os.WriteFile(to, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[filepath.Join(root, name)] = to
	}
	b, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, b, 0o600)
}

// packageOf returns the name in a source's package clause.
func packageOf(text string) string {
	_, after, _ := strings.Cut("\n"+text, "\npackage ")
	name, _, _ := strings.Cut(after, "\n")
	return name
}

// insert puts a switch into the text of the safeguard's file, without changing line numbers.
func (s *safeguard) insert(text, id string) (string, error) {
	before, rest, marked := strings.Cut(s.text, "«")
	expression, after, closed := strings.Cut(rest, "»")
	if !marked || !closed {
		return "", errors.New("mark the expression in its text: «...»")
	}
	whole := before + expression + after
	if n := strings.Count(text, whole); n != 1 {
		return "", fmt.Errorf("the file has %q %d times, not once: where the code has moved on, the table has to follow", whole, n)
	}
	kind := "error"
	if s.off == "false" || s.off == "true" {
		kind = "bool"
	}
	switched := fmt.Sprintf("func() %s { if safeguardOff == %q { return %s }; return %s }()", kind, id, s.off, expression)
	if s.off == skipped {
		switched = fmt.Sprintf("if safeguardOff != %q { %s }", id, expression)
	}
	return strings.Replace(text, whole, before+switched+after, 1), nil
}
