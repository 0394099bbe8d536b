package csvio

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"fletch/format/sink"
	"fletch/internal/base/files/content"
)

// The names of the sink and of its options. Outputs store them: see dialect.describe.
const (
	writeOp        = "csvio.Write"
	writeDelimiter = "csvio.WriteDelimiter"
	writeNoHeader  = "csvio.WriteNoHeader"
	writeNull      = "csvio.WriteNull"
	writeMark      = "csvio.WriteByteOrderMark"
	inertFormulas  = "csvio.InertFormulas"
)

// WriteDelimiter is an option for WriteWith: it separates the fields by c in place of a comma. c is an ASCII character,
// but not a letter, a digit, a quote, a backslash or a line end. A field of any type that contains c is in quotes. With
// a tab, the names of the files end in .tsv.
func WriteDelimiter(c rune) sink.Option { return withArgument(writeDelimiter, string(c)) }

// WriteNoHeader is an option for WriteWith: the files begin with their first record. Columns are then known only by
// their positions, so a job that appends must have the same ones in the same order.
func WriteNoHeader() sink.Option { return sink.Own(writeOp, writeNoHeader) }

// WriteNull is an option for WriteWith: it writes a word such as NULL or \N where there is no value, in place of an
// empty field. A string that equals the word is in quotes. If a number or another value that is not a string has the
// word as its text, the job fails, because readers could not tell the two apart.
func WriteNull(word string) sink.Option { return withArgument(writeNull, word) }

// WriteByteOrderMark is an option for WriteWith: each file begins with the byte order mark of UTF-8, by which Excel
// recognises the encoding.
func WriteByteOrderMark() sink.Option { return sink.Own(writeOp, writeMark) }

// InertFormulas is an option for WriteWith: it prevents CSV injection by putting a ' before cells of any type, and
// names in the header, that begin with =, +, -, @, a tab or a carriage return. Negative numbers stay as they are.
// Spreadsheets evaluate such cells as formulas, so untrusted input could leak data. Other readers see the ' as part of
// the text.
func InertFormulas() sink.Option { return sink.Own(writeOp, inertFormulas) }

// withArgument returns an option whose name includes its argument.
func withArgument(name, argument string) sink.Option {
	return sink.Own(writeOp, fmt.Sprintf("%s(%q)", name, argument))
}

// dialect is how files are written.
type dialect struct {
	null      string // the field for no value
	delimiter byte
	noHeader  bool
	mark      bool // files begin with a byte order mark
	inert     bool // cells must not look like formulas
}

// newDialect returns the dialect of a sink's options. Of several with one name, the last counts.
func newDialect(options []sink.Option) (d dialect, _ error) {
	delimiter := ","
	for _, option := range sink.Given(writeOp, options...) {
		name, quoted, _ := strings.Cut(strings.TrimSuffix(option, ")"), "(")
		argument, _ := strconv.Unquote(quoted) //nolint:errcheck // some options have none
		switch name {
		case writeDelimiter:
			delimiter = argument
		case writeNoHeader:
			d.noHeader = true
		case writeNull:
			d.null = argument
		case writeMark:
			d.mark = true
		case inertFormulas:
			d.inert = true
		}
	}
	c, _ := utf8.DecodeRuneInString(delimiter)
	isInWords := unicode.IsLetter(c) || unicode.IsDigit(c)
	if c >= utf8.RuneSelf || isInWords || strings.ContainsRune("\x00\"\\\n\r", c) {
		return d, fmt.Errorf("%s(%q): give an ASCII character that is not a letter, a digit, a quote, a backslash or "+
			`a line end, such as '\t' or ';'`, writeDelimiter, c)
	}
	d.delimiter = byte(c)
	if needsQuotes([]byte(d.null), d.delimiter) || trim(d.null) != d.null {
		return d, fmt.Errorf("%s(%q): the word would need quotes, which make it a string: give one without the "+
			"delimiter, quotes, line ends and surrounding spaces, such as NULL", writeNull, d.null)
	}
	return d, nil
}

func (d dialect) suffix() string {
	if d.delimiter == '\t' {
		return ".tsv"
	}
	return ".csv"
}

// describe returns the plan.Location.Dialect of files with some columns.
func (d dialect) describe(columns []string) string {
	var options []string
	if d.delimiter != ',' {
		options = append(options, fmt.Sprintf("%s(%+q)", writeDelimiter, d.delimiter))
	}
	if d.null != "" {
		options = append(options, fmt.Sprintf("%s(%+q)", writeNull, d.null))
	}
	if d.mark {
		options = append(options, writeMark+"()")
	}
	if d.noHeader { // the files don't show which column is which
		options = append(options, fmt.Sprintf("%s() for the columns %+q", writeNoHeader, columns))
	}
	return strings.Join(options, ", ")
}

// collidesWithNumbers reports whether a number without a sign or an exponent may contain the delimiter or equal the
// null word.
func (d dialect) collidesWithNumbers() bool {
	return d.delimiter == '.' || d.null != "" && strings.Trim(d.null, "0123456789.") == ""
}

// protectFirstLine quotes the first field of a file if readers would otherwise take its line for an empty one, for one
// such as sep=; or for the beginning of another format. The line begins at start.
func (d dialect) protectFirstLine(text []byte, start int) ([]byte, error) {
	line, _, _ := bytes.Cut(text[start:], []byte{'\n'})
	_, namesDelimiter := separator(line)
	if !namesDelimiter && !isBlank(line) && content.Plain(text[start:], false) {
		return text, nil
	}
	first, _, hasOthers := bytes.Cut(line, []byte{d.delimiter})
	mayQuote := line[0] != '"' && (d.null == "" || string(first) != d.null)
	if namesDelimiter && (!mayQuote || !hasOthers) { // quotes around the whole line make no difference
		return text, fmt.Errorf("as the first line of a file, %q would name its delimiter: "+
			"write a header, without csvio.WriteNoHeader", line)
	}
	if !mayQuote {
		return text, nil
	}
	return enclose(text, start, start+len(first)), nil
}
