package source

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"

	"fletch/engine"
	"fletch/internal/base/plan"
)

// Encoding names the encoding of text, CSV or JSON files that have no byte order mark, by its IANA name: for example
// "windows-1252", "iso-8859-15", "shift_jis" or "utf-16le". Bytes that are no character in it are an error. Without the
// option, bytes pass unchanged. So they do with "utf-8", which also reads files that look like UTF-16.
//
// UTF-16 without a mark is an error unless this option names it. An invalid byte fails the job or, for CSV in a code
// page such as Windows-1252, only its record.
func Encoding(name string) Option {
	e, err := ianaindex.IANA.Encoding(name)
	if err != nil || e == nil {
		err = fmt.Errorf(`source.Encoding knows no encoding %q: give an IANA name such as "utf-8", "windows-1252", `+
			`"iso-8859-1" or "utf-16le"; for UTF-32 without a byte order mark, use source.EncodedAs`, name)
		return func(o *options) { o.err = errors.Join(o.err, err) }
	}
	switch e {
	case unicode.UTF8: // its decoder would replace invalid bytes
		e = encoding.Nop
	case unicode.UTF16(unicode.BigEndian, unicode.UseBOM): // "utf-16" leaves the byte order to the mark
		e = nil
	}
	return EncodedAs(e)
}

// EncodedAs is Encoding for an encoding of golang.org/x/text. The last of these options counts.
func EncodedAs(e encoding.Encoding) Option { return func(o *options) { o.encoding = e } }

// EncodingOf returns the encoding that the options name, or nil. UTF-8 is encoding.Nop.
func EncodingOf[O ~Option](set ...O) encoding.Encoding { return newOptions(set).encoding }

// isText reports whether the format takes Encoding. Its settings say so by a method ReadsText.
func (OptionOf[F]) isText() bool {
	_, ok := any(new(F)).(interface{ ReadsText() })
	return ok
}

// decode makes a source tell its reader the encoding of each file.
func decode(s *engine.Source[struct{}], e encoding.Encoding) {
	if e != encoding.Nop { // offsets in the text are not those in the file, so one task reads all of it
		s.Input.Cut = plan.CutNever
		s.Input.Multiline = true
		s.Options += fmt.Sprintf("\nencoding %v", e)
	}
	open, verify := s.Open, s.Verify
	s.Open = func(t *engine.Task, split plan.Split) (engine.Reader, error) {
		split.Files = slices.Clone(split.Files)
		for i := range split.Files {
			split.Files[i].Encoding = e
		}
		return open(t, split)
	}
	if verify != nil {
		s.Verify = func(t *engine.Task, file plan.FileRange) error {
			file.Encoding = e
			return verify(t, file)
		}
	}
}
