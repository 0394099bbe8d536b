package look

import (
	"fmt"
	"go/format"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"fletch/internal/terminal"
	"fletch/internal/units"
)

// Source is the Go code that reads an input.
type Source struct {
	// Types declares the type Record, and those that it needs.
	Types string
	// Imports are the packages that Types and the result of Read need.
	Imports []string
	// Fields are the names of Record's fields, by column.
	Fields map[*Column]string

	in      *Input
	names   uniqueNames // of types
	decls   []string
	imports map[string]bool
}

// Source returns the code for an input.
func (in *Input) Source() (*Source, error) {
	s := &Source{in: in, Fields: map[*Column]string{}, names: uniqueNames{}, imports: map[string]bool{"fletch/format/" + in.Format + "io": true}}
	if in.Record.isScalar() {
		s.names.add("Record")
		s.decls = []string{""}
		record := s.typeOf(in.Record, "RecordValue")
		s.decls[0] = "type Record = " + record
	} else {
		s.typeOf(in.Record, "Record")
	}
	if !in.Record.isScalar() && len(s.Fields) == 0 {
		return nil, fmt.Errorf("input %s has no column whose name a tag can have: rename its columns", in.Pattern)
	}
	if slices.ContainsFunc(in.Options, func(option string) bool { return strings.Contains(option, "(charmap.") }) {
		s.imports["golang.org/x/text/encoding/charmap"] = true
	}
	text, err := format.Source([]byte(strings.Join(s.decls, "\n\n") + "\n"))
	s.Types, s.Imports = string(text), slices.Sorted(maps.Keys(s.imports))
	return s, err
}

// Read returns the call that reads the input. pattern is a Go expression.
func (s *Source) Read(pattern string) string {
	function := s.in.Format + "io.Read"
	if s.in.Format == JSON && len(s.in.Options) > 0 {
		function += "With"
	}
	if s.in.Format != Text {
		function += "[Record]"
	}
	return function + "(" + strings.Join(append([]string{"job", pattern}, s.in.Options...), ", ") + ")"
}

// Comment returns the comment of the type Record, with notes.
func (s *Source) Comment(notes []string) string {
	lines := []string{comment(fmt.Sprintf("Record is a record of the %s input. %s", titles[s.in.Format], s.in.Basis()))}
	for _, note := range notes {
		lines = append(lines, comment(note))
	}
	return strings.Join(lines, "")
}

// Basis says what the types rest on.
func (in *Input) Basis() string {
	switch {
	case in.Format == Text:
		return "Each line is a record."
	case in.Format == Parquet || in.Format == Arrow:
		return "The types are those of the files. A column is Optional unless their metadata proves that it has no nulls."
	case in.Estimated:
		return fmt.Sprintf("The types are inferred from a sample of %s, so other records may not fit.", units.Plural(in.Sampled, "record"))
	}
	return fmt.Sprintf("The types are inferred from a sample, which is the whole input (%s).", units.Plural(in.Sampled, "record"))
}

// comment returns a text as the lines of a comment.
func comment(text string) string {
	const width = 120
	out, line := "", "//"
	for word := range strings.FieldsSeq(escape(terminal.Line(text))) {
		if len(line)+len(word) > width && len(line) > len("//") {
			out, line = out+line+"\n", "//"
		}
		line += " " + word
	}
	return out + line + "\n"
}

// typeOf returns the type of a column. A struct in it is declared with a name.
func (s *Source) typeOf(c *Column, name string) string {
	return c.goType(func(c *Column) string {
		switch c.Type {
		case structType:
			return s.declareStruct(c, s.names.add(name))
		case decimalType:
			return s.decimal(c.Places)
		}
		return ""
	}, s.imports)
}

// goType returns the column's type, and adds the packages that it needs. declared returns the types of structs and decimals.
func (c *Column) goType(declared func(*Column) string, imports map[string]bool) (t string) {
	inner := func(i int) string { return c.Inner[i].goType(declared, imports) }
	switch t = string(c.Type); c.Type {
	case listType:
		t = "[]" + inner(0)
	case mapType:
		if key := c.Inner[0]; len(key.Inner) > 0 || key.Optional || key.Type == bytesType || strings.HasPrefix(string(key.Type), "float") {
			t, imports["fletch/engine"] = "[]engine.KV["+inner(0)+", "+inner(1)+"]", true
		} else {
			t = "map[" + inner(0) + "]" + inner(1)
		}
	case structType, decimalType:
		t = declared(c)
	case nullType:
		t = string(stringType)
	case timeType, spanType:
		imports["time"] = true
	}
	if c.Optional && !slices.Contains([]Type{listType, mapType, bytesType, anyType}, c.Type) { // these can be nil
		t = "engine.Optional[" + t + "]"
	}
	if strings.HasPrefix(t, "engine.") {
		imports["fletch/engine"] = true
	}
	return t
}

func (s *Source) declareStruct(c *Column, name string) string {
	at := len(s.decls)
	s.decls = append(s.decls, "")
	var b strings.Builder
	fields := uniqueNames{}
	for i, f := range c.Inner {
		// Quote leaves a backquote as it is, which would end the tag.
		tag, why := "fletch:"+strings.ReplaceAll(strconv.Quote(f.tag()), "`", `\x60`), f.Unreadable
		if f.tag() == "-" && s.in.Format == JSON {
			tag = `json:"-,"`
		} else if f.tag() == "" || f.tag() == "-" {
			why = "a tag can't have this name"
		}
		if why != "" {
			b.WriteString(comment(fmt.Sprintf("The column %q is left out: %s.", f.Name, why)))
			continue
		}
		field := fields.add(identifier(f.Name, i))
		s.Fields[f] = field
		fmt.Fprintf(&b, "%s %s `%s`\n", field, s.typeOf(f, name+field), tag)
	}
	s.decls[at] = "type " + name + " struct {\n" + b.String() + "}"
	return name
}

func (s *Source) decimal(places int) string {
	name := "Places" + strconv.Itoa(places)
	if slices.Contains([]int{0, 2, 3, 4, 6, 8}, places) {
		return "engine.Decimal[engine." + name + "]"
	}
	if s.names[name] == 0 {
		s.decls = append(s.decls, fmt.Sprintf("type %s struct{}\n\nfunc (%[1]s) Places() int { return %d }", s.names.add(name), places))
	}
	return "engine.Decimal[" + name + "]"
}

// identifier returns the name of the field for a column: order_id becomes OrderID.
func identifier(column string, index int) string {
	const most = 60
	var name []rune
	for _, word := range strings.FieldsFunc(column, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		switch upper := strings.ToUpper(word); {
		case slices.Contains([]string{"ID", "URL", "URI", "UUID", "IP", "API", "HTTP", "JSON", "SQL", "UTC"}, upper):
			word = upper
		case word == upper:
			word = strings.ToLower(word)
		}
		for i, r := range word {
			if i == 0 {
				r = unicode.ToUpper(r)
			}
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				name = append(name, r)
			}
		}
	}
	switch name = name[:min(len(name), most)]; {
	case len(name) == 0:
		return "Column" + strconv.Itoa(index+1)
	case !unicode.IsUpper(name[0]):
		return "X" + string(name)
	}
	return string(name)
}

// uniqueNames counts how often each name was asked for.
type uniqueNames map[string]int

// add returns the name, with a number after it if it is taken.
func (u uniqueNames) add(name string) string {
	if u[name]++; u[name] == 1 {
		return name
	}
	return u.add(name + "_" + strconv.Itoa(u[name]))
}
