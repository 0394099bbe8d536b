package released

import (
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fencedBlock = regexp.MustCompile("(?ms)^```.*?^```")
	// goName matches the name with which a code span begins, such as `Where`, `task.Add("n", 1)` or `local.Config.Check`.
	goName = regexp.MustCompile("`((?:[a-z]\\w*\\.)?[A-Z][a-z]\\w*(?:\\.[A-Z]\\w*)*)[`(\\[{]")
)

// TestNames checks that the names in the text of the release's pages still exist. testdata/other_names.txt lists those
// that never were in a public package, such as the fields of an example.
func TestNames(t *testing.T) {
	t.Parallel()
	c := newCompiler(t)
	declared := publicNames(t, c)
	packages := publicByName()
	others := append(lines(t, "testdata/other_names.txt"), deletedNames...)
	for page, text := range readManual(t).with(".md") {
		if path.Base(page) == "upgrade.md" {
			continue // it names what was removed before
		}
		for _, match := range goName.FindAllStringSubmatch(fencedBlock.ReplaceAllString(text, ""), -1) {
			name := match[1]
			if first, rest, _ := strings.Cut(name, "."); first[0] >= 'a' && packages[first] == "" {
				if c.foreign[first] {
					continue
				}
				name = rest // of a variable
			}
			if !declared[name] && !slices.Contains(others, match[1]) {
				t.Errorf("%s shows %s, which is gone", page, match[1])
			}
		}
	}
}

// publicNames returns the names of the public packages, and the fields and methods of their types. Each is there with
// and without its qualifiers: local.Config.Check, Config.Check and Check.
func publicNames(t *testing.T, c *compiler) map[string]bool {
	t.Helper()
	declared := map[string]bool{}
	declare := func(parts ...string) {
		for i := range parts {
			declared[strings.Join(parts[i:], ".")] = true
		}
	}
	for _, imported := range public {
		p, err := c.Import(imported)
		must(t, err)
		for _, name := range p.Scope().Names() {
			declare(p.Name(), name)
			if typeName, ok := p.Scope().Lookup(name).(*types.TypeName); ok {
				for _, member := range members(typeName.Type()) {
					declare(p.Name(), name, member)
				}
			}
		}
	}
	return declared
}

// members returns the names of a type's fields and methods.
func members(typ types.Type) (names []string) {
	for _, receiver := range []types.Type{typ, types.NewPointer(typ)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			names = append(names, method.Obj().Name())
		}
	}
	if record, ok := typ.Underlying().(*types.Struct); ok {
		for field := range record.Fields() {
			names = append(names, field.Name())
		}
	}
	return names
}
