package csvio

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"

	"fletch/format/internal/form"
	"fletch/format/source"
	"fletch/internal/base/plan"
)

// Option configures how Read reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	Err       error    // from invalid options; exported for the users of package probe
	patterns  []string // of the input, with those of source.Also
	delimiter byte
	// hasDelimiter is set if an option has named it.
	hasDelimiter bool
	noHeader     bool
	skipLines    int
	noQuotes     bool
	emptyLines   bool
	// decimalMark is the character before the fraction of a number. Zero means a point; ambiguous numbers are then
	// refused. See also eitherMark.
	decimalMark  rune
	timeLayouts  []string
	nulls        map[string]bool
	comment      byte             // zero: there are no comments
	partial      bool             // see Partial
	codePage     *charmap.Charmap // see codePageOf
	escape       byte             // zero: see scanner.weighsEscapes
	exact        bool             // see ExactNumbers
	emptyStrings bool             // see EmptyStrings
}

// signature returns the Options of the source.
func (o *options) signature() string {
	text := fmt.Sprintf("%d %t %d %t %t %d %q %#v %d %t %v",
		o.delimiter, o.noHeader, o.skipLines, o.noQuotes, o.emptyLines, o.decimalMark, o.timeLayouts, o.nulls, o.comment, o.partial, o.codePage)
	if o.escape != 0 {
		text += fmt.Sprintf(" escape %d", o.escape)
	}
	if o.exact {
		text += " exact"
	}
	if o.emptyStrings {
		text += " empty strings"
	}
	return text
}

func newOptions(pattern string, set []Option) *options {
	in := source.Apply(form.Source{Input: plan.Input{Patterns: []string{pattern}}}, set...).Input
	o := &options{patterns: in.Patterns, delimiter: ','}
	source.Configure(o, set...)
	o.refuse(o.comment == o.delimiter, "%q can't be both the delimiter and the beginning of a comment: choose another one for csvio.Delimiter or csvio.Comment", o.comment)
	o.refuse(o.escape == o.delimiter, "%q can't be both the delimiter and the escape character: choose another one for csvio.Delimiter or csvio.Escape", o.escape)
	o.refuse(o.escape != 0 && o.noQuotes, "csvio.Escape applies only within quotes: remove it or csvio.NoQuotes")
	o.refuse(o.emptyStrings && (len(o.nulls) == 0 || o.nulls[""]),
		"csvio.EmptyStrings needs another word than the empty one to mean no value: name it with csvio.Null")
	o.codePage = codePageOf(source.EncodingOf(set...))
	return o
}

// refuse adds an error to Err if the options are invalid.
func (o *options) refuse(invalid bool, format string, args ...any) {
	if invalid {
		o.Err = errors.Join(o.Err, fmt.Errorf(format, args...))
	}
}

// isOnlyInput reports whether a file is the only one to read.
func (o *options) isOnlyInput(path string) bool {
	only := filepath.Clean(o.patterns[0])
	return len(o.patterns) == 1 && (path == o.patterns[0] || path == only || strings.HasSuffix(path, "/"+only))
}

// Delimiter separates the fields of a record by c, an ASCII character. Without this option, each file has a comma, or
// else the one of ';', '\t' and '|' that yields the columns of T.
func Delimiter(c rune) Option {
	return source.Own(func(o *options) {
		o.refuse(c <= 0 || c >= utf8.RuneSelf || c == '"' || c == '\n' || c == '\r',
			"the delimiter is %q: it must be an ASCII character, but not a quote or a line end", c)
		o.delimiter = byte(c)
		o.hasDelimiter = true
	})
}

// NoHeader reads files that have no header, so their first record is data. Columns map to the fields of T by position.
// A file may have more columns than T has fields. The columns of sink.By come from the directories. So do those of
// another program's directories, if the file has exactly the remaining fields of T.
func NoHeader() Option { return source.Own(func(o *options) { o.noHeader = true }) }

// SkipLines skips the first n lines of each file, such as a title above the header.
func SkipLines(n int) Option {
	return source.Own(func(o *options) {
		o.refuse(n < 0, "csvio.SkipLines(%d): the number of lines must be 0 or more", n)
		o.skipLines = n
	})
}

// NoQuotes treats quotes as ordinary characters. A field then ends at the next delimiter or at the end of its line,
// whatever it holds. Databases and logs write such files.
func NoQuotes() Option { return source.Own(func(o *options) { o.noQuotes = true }) }

// Escape names the character that escapes a quote or itself in a quoted field. Spark writes files so by default: with Escape('\\'),
// "3\" nail" is 3" nail and "C:\\" is C:\. Before any other character and outside of quotes, c is a plain character. Doubled quotes are
// still read.
//
// Escape('"') means RFC 4180, in which a backslash is always a plain character. Without the option, Read fails if a file seems to have
// backslash escapes but does not prove it.
func Escape(c rune) Option {
	return source.Own(func(o *options) {
		o.refuse(c <= ' ' || c >= utf8.RuneSelf, "the escape character is %q: it must be an ASCII character, but not a space or a line end", c)
		o.escape = byte(c)
	})
}

// EmptyLines reads an empty line of a single-column file as a record with an empty field. Without this option, empty
// lines are ignored.
func EmptyLines() Option { return source.Own(func(o *options) { o.emptyLines = true }) }

// DecimalMark makes c, a point or a comma, the character before the fraction of a number. The other one may then
// separate groups of three digits: with DecimalMark(','), 1.250,5 is 1250.5 and 1.250 is 1250. Without this option the
// mark is a point, and a number such as 1,250 is an error, because it means 1.25 in some locales.
func DecimalMark(c rune) Option {
	return source.Own(func(o *options) {
		o.refuse(c != '.' && c != ',', "the decimal mark is %q: it must be a point or a comma", c)
		o.decimalMark = c
	})
}

// ExactNumbers refuses a field that would lose something as an integer or a float, as postal codes, phone numbers and long IDs do: 01067,
// +4930123, 30 123 456, 12E3 for an integer, or more digits than the float has. Use it if the types were chosen from a sample of the input.
func ExactNumbers() Option { return source.Own(func(o *options) { o.exact = true }) }

// Null lists words that mean no value, such as NULL or NA. A field with such a word is read as an empty one. Matching
// is case-sensitive. For strings and bytes, a word in quotes is text. A string that is not Optional always keeps the
// word, because it may be real data: NA is also Namibia.
func Null(words ...string) Option {
	return source.Own(func(o *options) {
		if o.nulls == nil {
			o.nulls = map[string]bool{}
		}
		for _, word := range words {
			o.nulls[word] = true
		}
	})
}

// EmptyStrings reads an empty field of strings or bytes as an empty value, even if the field is Optional. Only the
// words of Null then mean no value. Hive and MySQL write such files, as does WriteNull.
func EmptyStrings() Option { return source.Own(func(o *options) { o.emptyStrings = true }) }

// TimeLayout adds a layout in which dates may be written, in the form of package time: "02/01/2006" for a day before
// its month. The day and the month may lack their leading zeros, and a time of day may follow. A time that two layouts
// read differently is an error. Unambiguous times are read without any layout.
func TimeLayout(layout string) Option {
	return source.Own(func(o *options) {
		o.refuse(time.Unix(0, 0).UTC().Format(layout) == time.Unix(4e9, 0).UTC().Format(layout),
			"the layout %q contains no part of a time: write it as package time does, for example \"02/01/2006\"", layout)
		o.timeLayouts = append(o.timeLayouts, layout)
	})
}

// Comment ignores lines that begin with c, an ASCII character such as '#', also above the header. The job warns if such a line
// among the records has as many fields as they have, and that is more than one.
func Comment(c rune) Option {
	return source.Own(func(o *options) {
		o.refuse(c <= ' ' || c >= utf8.RuneSelf || c == '"', "comments begin with %q: it must be an ASCII character, but not a quote or a space", c)
		o.comment = byte(c)
	})
}

// Partial allows a file to lack the columns of Optional fields, as files written before a column was added do. Those
// fields then have no value. A file must have either all columns of an Optional struct or none. A row may also lack
// its last fields, which are then empty.
func Partial() Option { return source.Own(func(o *options) { o.partial = true }) }

// Encoding is source.Encoding for an encoding of golang.org/x/text, such as charmap.Windows1252.
func Encoding(e encoding.Encoding) Option { return source.EncodedAs(e) }

// commentWarning is for files in which the option Comment may drop records.
func (o *options) commentWarning() string {
	return fmt.Sprintf("csvio.Read: lines of %s that begin with %q are skipped as comments, but some have as many fields as a record: "+
		"if they are records, replace the option csvio.Comment by csvio.SkipLines", o.patterns[0], o.comment)
}
