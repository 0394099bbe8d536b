package warcio

import (
	"iter"
	"strconv"
	"strings"
	"time"
)

// Record is a record of an archive. A field is empty if the record lacks its header.
type Record struct {
	Type        string    `fletch:"type"`         // WARC-Type, in lower case
	URL         string    `fletch:"url"`          // WARC-Target-URI, without the angle brackets that some programs add
	Date        time.Time `fletch:"date"`         // WARC-Date; see Lenient
	ID          string    `fletch:"id"`           // WARC-Record-ID, such as <urn:uuid:...>, as other records refer to it
	ContentType string    `fletch:"content_type"` // of Content; that of a page is in the header of its Response
	// Content is the record's block, byte for byte: UTF-8 text in a WET file, JSON in a WAT file, an HTTP message in a response.
	Content string `fletch:"content"`
	Header  Header `fletch:"header"` // all WARC headers
	File    string `fletch:"file"`   // the absolute path, the URL, or "standard input"
	Offset  int64  `fletch:"offset"` // of its first byte; in a compressed file, the offset in the text
}

// parseHeaders fills the record from the lines before its content, and returns the length of that.
func (r *Record) parseHeaders(text string) (int64, error) {
	_, text, _ = strings.Cut(text, "\n") // all versions have the same syntax
	length := ""
	r.Header = Header(text)
	for name, value := range r.Header.All() {
		switch {
		case sameName(name, "WARC-Type") && r.Type != "",
			sameName(name, "Content-Length") && length != "" && length != value:
			// A crawler was interrupted within the headers, and has appended another record.
			return 0, malformedError("the record has " + name + " twice")
		case sameName(name, "WARC-Type"):
			r.Type = strings.ToLower(value)
		case sameName(name, "WARC-Target-URI"):
			if r.URL = value; strings.HasPrefix(value, "<") {
				r.URL = strings.TrimSuffix(value[1:], ">")
			}
		case sameName(name, "WARC-Date"):
			r.Date = parseDate(value)
		case sameName(name, "WARC-Record-ID"):
			r.ID = value
		case sameName(name, "Content-Type"):
			r.ContentType = value
		case sameName(name, "Content-Length"):
			length = value
		}
	}
	n, err := strconv.ParseUint(length, 10, 62)
	if err != nil || r.Type == "" {
		return 0, malformedError("the record lacks WARC-Type or a valid Content-Length")
	}
	return int64(n), nil
}

// Header holds the header lines of a record or of an HTTP response, as the file has them. They are parsed only on demand.
type Header string

// Get returns the first value of a header, or "" if there is none. It ignores the case of the name.
func (h Header) Get(name string) string {
	for n, value := range h.All() {
		if sameName(n, name) {
			return value
		}
	}
	return ""
}

func sameName(a, b string) bool { return len(a) == len(b) && strings.EqualFold(a, b) }

// All returns the names and values in their order. It joins the lines of a folded value with spaces, and skips lines without a colon.
func (h Header) All() iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for rest := string(h); rest != ""; {
			var line string
			line, rest = cutField(rest)
			if name, value, ok := strings.Cut(line, ":"); ok && !yield(trim(name), trim(value)) {
				return
			}
		}
	}
}

// cutField returns the first line of a text, joined with the indented ones after it.
func cutField(text string) (field, rest string) {
	parts := make([]string, 0, 1)
	for {
		field, text, _ = strings.Cut(text, "\n")
		if parts = append(parts, trim(field)); text == "" || text[0] != ' ' && text[0] != '\t' {
			return strings.Join(parts, " "), text
		}
	}
}

// trim keeps the spaces outside ASCII, which may be part of a URL.
func trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

// dateLayouts are the precisions that WARC 1.1 allows, and the zones that some programs write. Seconds may have a fraction.
var dateLayouts = []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly, "2006-01", "2006", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"}

// parseDate returns the zero time if the text is not a date.
func parseDate(text string) time.Time {
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC()
		}
	}
	return time.Time{}
}
