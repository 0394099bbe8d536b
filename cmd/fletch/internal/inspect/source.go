package inspect

import (
	"fmt"
	"go/format"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"fletch/internal/base/text/units"
	"fletch/internal/driver/probe"
)

// Source is the Go code that reads an input.
type Source struct {
	*Input
	// Fields are the columns, each followed by the fields of the structs in it.
	Fields []Field
	// Types declares the type Record, and those that it needs.
	Types    string
	UsesTime bool // Types or an option does

	names uniqueNames // of types
	decls []string
}

// Field describes a column, or a field of a struct in one.
type Field struct {
	Name     string `json:"name"` // with those of the structs around it, and dots
	Type     string `json:"type"` // without the name of package engine
	Optional bool   `json:"optional"`
	Stored   string `json:"stored,omitempty"`
	GoName   string `json:"-"` // of a field of Record itself
}

// Source returns the code for an input.
func (in *Input) Source() (*Source, error) {
	s := &Source{Input: in, UsesTime: in.config.AsOf != nil, names: uniqueNames{}}
	if in.Record.Scalar() {
		s.decls = []string{""}
		record := s.addField(in.Record, "", "RecordValue", "")
		s.decls[0] = "type Record = " + record
	} else if s.goType(in.Record, "", "Record"); every(s.Fields, func(f Field) bool { return f.GoName == "" }) {
		return nil, fmt.Errorf("input %s has no column whose name a tag can have: rename its columns", in.Pattern)
	}
	if in.Format == WARC {
		s.decls, s.UsesTime = []string{"type Record = warcio.Record"}, false
	}
	text, err := format.Source([]byte(strings.Join(s.decls, "\n\n") + "\n"))
	s.Types = string(text)
	return s, err
}

// addField adds a column to Fields, and returns its type.
func (s *Source) addField(c *probe.Column, prefix, structName, goName string) string {
	at := len(s.Fields)
	s.Fields = append(s.Fields, Field{Name: prefix + c.Name, Optional: c.Optional, Stored: c.Stored, GoName: goName})
	t := s.goType(c, prefix+c.Name+".", structName)
	s.Fields[at].Type = strings.ReplaceAll(t, "engine.", "")
	return t
}

// goType returns the type of a column. A struct in it is declared with a name, and its fields are listed with a prefix.
func (s *Source) goType(c *probe.Column, prefix, structName string) string {
	inner := func(i int) string { return s.goType(c.Inner[i], prefix, structName) }
	t := string(c.Type)
	switch c.Type {
	case probe.Bytes, probe.Any: // like lists and maps, they can be nil
		return t
	case probe.List:
		return "[]" + inner(0)
	case probe.Map:
		if key := c.Inner[0]; len(key.Inner) > 0 || key.Optional || key.Type == probe.Bytes || strings.HasPrefix(string(key.Type), "float") {
			return "[]engine.KV[" + inner(0) + ", " + inner(1) + "]"
		}
		return "map[" + inner(0) + "]" + inner(1)
	case probe.Struct:
		t = s.declareStruct(c, prefix, s.names.add(structName))
	case probe.Decimal:
		t = "engine.Decimal[" + s.declarePlaces(c.Places) + "]"
	case probe.Null:
		t = "string"
	case probe.Time, probe.Duration:
		s.UsesTime = true
	}
	if c.Optional {
		return "engine.Optional[" + t + "]"
	}
	return t
}

func (s *Source) declareStruct(c *probe.Column, prefix, name string) string {
	at := len(s.decls)
	s.decls = append(s.decls, "")
	var b strings.Builder
	fields := uniqueNames{}
	for i, f := range c.Inner {
		// Quote leaves a backquote as it is, which would end the tag.
		tag, why := "fletch:"+strings.ReplaceAll(strconv.Quote(f.Name), "`", `\x60`), f.Unreadable
		switch {
		case f.Name != "" && f.Name != "-":
		case s.Format == CSV: // which ignores spaces around names
			tag = `fletch:" ` + f.Name + `"`
		case s.Format == JSON && f.Name == "-":
			tag = `json:"-,"`
		default:
			why = "a tag can't have this name"
		}
		if why != "" {
			s.Fields = append(s.Fields, Field{Name: prefix + f.Name, Type: "(" + why + ")", Optional: f.Optional, Stored: f.Stored})
			b.WriteString(comment(fmt.Sprintf("The column %q is left out: %s.", f.Name, why)))
			continue
		}
		field, goName := fields.add(identifier(f.Name, i)), ""
		if prefix == "" {
			goName = field
		}
		fmt.Fprintf(&b, "%s %s `%s`\n", field, s.addField(f, prefix, name+field, goName), tag)
	}
	s.decls[at] = "type " + name + " struct {\n" + b.String() + "}"
	return name
}

func (s *Source) declarePlaces(places int) string {
	name := "Places" + strconv.Itoa(places)
	if slices.Contains([]int{0, 2, 3, 4, 6, 8}, places) {
		return "engine." + name
	}
	if s.names[name] == 0 {
		s.decls = append(s.decls, fmt.Sprintf("type %s struct{}\n\nfunc (%[1]s) Places() int { return %d }", s.names.add(name), places))
	}
	return name
}

// Package returns the name of the package that reads the input.
func (s *Source) Package() string {
	if s.IsTable() {
		return s.Format
	}
	return s.Format + "io"
}

// Read returns the call that reads the input. pattern is a Go expression. There is none for a checkpoint.
func (s *Source) Read(pattern string) string {
	if s.Format == Checkpoint {
		return ""
	}
	function := s.Package() + ".Read"
	if (s.Format == JSON || s.Format == Text) && len(s.Options) > 0 {
		function += "With"
	}
	if s.Format != Text && s.Format != WARC {
		function += "[Record]"
	}
	return function + "(" + strings.Join(append([]string{"job", pattern}, s.Options...), ", ") + ")"
}

// Code returns Types, with notes in the comment of Record.
func (s *Source) Code(notes []string) string {
	var code strings.Builder
	code.WriteString(comment(fmt.Sprintf("Record is a record of the %s input. %s", titles[s.Format], s.Basis())))
	for _, note := range notes {
		code.WriteString(comment(note))
	}
	return code.String() + s.Types
}

// Basis says what the types rest on.
func (in *Input) Basis() string {
	switch {
	case in.Format == Text:
		return "Each line is a record."
	case in.Format == WARC:
		return "All WARC files have these fields. The option warcio.Types selects records, and the method Response decodes a page."
	case in.Format == Parquet || in.Format == Arrow:
		return "The types are those of the files. A column is Optional unless their metadata proves that it has no nulls."
	case in.IsTable():
		version, _, _ := strings.Cut(in.Snapshot, " of ") // the rest is the table's UUID
		return "The types come from the table's schema at " + escape(version) + "."
	case in.Format == Checkpoint:
		return "The types are those of the job's records, as they are stored."
	case in.Estimated:
		return fmt.Sprintf("The types are inferred from a sample of %s, so other records may not fit.", units.Plural(in.Sampled, "record"))
	}
	return fmt.Sprintf("The types are inferred from a sample, which is the whole input (%s).", units.Plural(in.Sampled, "record"))
}

// comment returns a text as the lines of a comment.
func comment(text string) string {
	const width = 120
	text = strings.ReplaceAll(text, " ''", ` ""`) // gofmt turns two apostrophes in a doc comment into a typographic quote
	out, line := "", "//"
	for word := range strings.FieldsSeq(escape(text)) {
		if len(line)+len(word) > width && len(line) > len("//") {
			out, line = out+line+"\n", "//"
		}
		line += " " + word
	}
	return out + line + "\n"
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
		letters := []rune(word)
		name = append(append(name, unicode.ToUpper(letters[0])), letters[1:]...)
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
