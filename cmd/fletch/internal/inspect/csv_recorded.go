package inspect

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"fletch/internal/base/files/listing"
)

// recordedDialect is how csvio.WriteWith has written an output, according to its manifest.
type recordedDialect struct {
	delimiter byte
	null      string   // the word for no value
	columns   []string // nil if the files have a header
}

// parseRecorded reads the plan.Location.Dialect of package csvio. It returns false for any other text.
func parseRecorded(text string) (d recordedDialect, ok bool) {
	rest := text
	skip := func(prefix string) (found bool) {
		rest, found = strings.CutPrefix(strings.TrimPrefix(rest, ", "), prefix)
		return found
	}
	literal := func() (string, bool) {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return "", false
		}
		rest = rest[len(quoted):]
		value, err := strconv.Unquote(quoted)
		return value, err == nil
	}
	d.delimiter = ','
	if skip("csvio.WriteDelimiter(") {
		delimiter, _ := literal()
		if len(delimiter) != 1 || !skip(")") {
			return d, false
		}
		d.delimiter = delimiter[0]
	}
	if skip("csvio.WriteNull(") {
		if d.null, ok = literal(); !ok || !skip(")") {
			return d, false
		}
	}
	skip("csvio.WriteByteOrderMark()")
	if skip("csvio.WriteNoHeader() for the columns [") {
		for !skip("]") {
			name, ok := literal()
			if !ok {
				return d, false
			}
			d.columns = append(d.columns, name)
			skip(" ")
		}
	}
	return d, strings.HasPrefix(text, "csvio.") && rest == ""
}

// useRecordedDialect takes the settings that the user has left open from the manifest, if the input is an output of
// csvio with options. Then they need not be guessed.
func (in *Input) useRecordedDialect(ctx context.Context) {
	c := &in.config
	if format := in.namedFormat(""); format != "" && format != CSV {
		return
	}
	d, ok := parseRecorded(listing.CommonDialect(ctx, spread(in.files, sampleFiles)))
	if !ok {
		return
	}
	header := "yes"
	if d.columns != nil {
		header = "no"
	}
	c.Header = cmp.Or(c.Header, header)
	c.Delimiter = cmp.Or(c.Delimiter, d.delimiter)
	c.Quotes = cmp.Or(c.Quotes, "yes")
	c.Comment = cmp.Or(c.Comment, new(byte))
	c.SkipLines = cmp.Or(c.SkipLines, new(0))
	if c.Null == nil && d.null != "" {
		c.Null = []string{d.null}
	} else if c.Null == nil {
		c.Null = []string{}
	}
	in.recorded = d
}
