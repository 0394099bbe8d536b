package convert

// Version 1.7 ignored json tags. These marks let a reader of JSON find the members that it wrote.
const (
	// GoName marks a member that was written under another name. The value has that name, after those of the embedded
	// structs that enclose it, separated by newlines.
	GoName = "fletch.go_name"
	// Ignored marks a member that could be mistaken for a field with the tag json:"-", which was written too. The value
	// is that field's name.
	Ignored = "fletch.ignored"
)
