package csvio

import (
	"bytes"
	"slices"

	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/plan"
)

// maxPeekBytes limits how much of a range is buffered while its first record is being located.
const maxPeekBytes = 16 << 20

// boundary finds where the first record of a range begins.
//
// This depends on the text before the range: the records of a file are those that a scanner finds if it starts at the
// first one. Scanning all of that for each range would be correct but slow. So boundary looks back a little, to the
// beginning of a line. Either a record begins there, or the line is within quotes. Usually the next quote rules out the
// second case: the quote in ,"x does not end a field. The second case is also ruled out if there is no quote for as long
// as a record may be. From the line on, a scanner finds the range's first record. It repairs and skips the same records
// as any other scan.
//
// If the line may be within quotes, one scanner starts at the line and another one after these quotes. Usually they
// meet before the range begins. If they don't, boundary looks back further, in the end to the file's first record. So
// its result is proven, whatever the file holds.
//
// A sample relies on less: if there is no quote shortly before the range and the lines there are records, it assumes
// that the line is not within quotes. If that is wrong, what the sample reads is wrong, too. At the first error it
// continues with its next range.
//
// Ruling out one of two assumptions is from C. Ge et al., Speculative Distributed CSV Data Parsing for Big Data
// Analytics, SIGMOD 2019. Unlike there, a task whose records count never uses a guess.
//
// The cost is 64 KiB for each range if there are quotes, or if there are none at all: in that case the first 16 MiB of
// the range are kept until they are needed. It is up to --max-line if the memory for that is not granted, all quotes
// are doubled, or the range is shorter and the process has not read its neighbours. The whole file up to the range is read only if both assumptions yield records all
// the way, for example if quoted fields hold only a delimiter and a newline.
type boundary struct {
	*settings
	file    *peekedFile
	in      *plan.FileRange
	scanner *scanner
	records int64       // where the file's records begin
	hold    *input.Hold // the memory of text

	text  []byte // part of the file, followed by padding
	start int64  // offset of the text
	eof   bool   // the file ends with it
}

func newBoundary(s *rangeReader) *boundary {
	b := &boundary{settings: s.settings, file: s.file, in: &s.in, scanner: newScanner(s.settings, 0), records: s.head.records, hold: s.hold}
	b.scanner.readOnly = true
	b.scanner.begin(s.head)
	b.scanner.wanted = slices.Clone(s.head.wanted)
	for i, cell := range b.scanner.wanted {
		b.scanner.wanted[i] = min(cell, ignored)
	}
	return b
}

// find returns where the first record begins that begins at from or later. If guessed is true, this is not proven.
func (b *boundary) find(from int64) (start int64, guessed bool, err error) {
	for back := b.lookBack; ; back = max(8*back, 64) {
		at, first := from-back, back == b.lookBack
		if at <= b.records || back > 8*int64(b.maxLine) {
			start, _, err := b.walk(b.records, from)
			return start, false, err
		}
		if at, err = b.nextLine(at, from); err != nil {
			return 0, false, err
		}
		if at > from {
			continue // the line is long
		}
		if first && b.sample && bytes.IndexByte(b.cached(at), '"') < 0 {
			if start, clean, err := b.walk(at, from); err != nil || clean {
				return start, true, err
			}
		}
		other, err := b.nextIfQuoted(at, from, first)
		if err != nil {
			return 0, false, err
		}
		if other == unknown {
			continue
		}
		start, _, err := b.walk(at, from)
		if err != nil || other == impossible {
			return start, false, err
		}
		if other, _, err = b.walk(other, from); err != nil || other == start {
			return start, false, err
		}
	}
}

// nextLine returns where the first line after an offset begins. If none begins up to from, the result is larger than
// from.
func (b *boundary) nextLine(at, from int64) (int64, error) {
	for at < from {
		text, err := b.view(at, 1, int(min(from-at, max(int64(b.readSize), b.lookBack))))
		if err != nil {
			return 0, err
		}
		if i := bytes.IndexByte(text, '\n'); i >= 0 {
			return at + int64(i) + 1, nil
		}
		at += int64(len(text))
	}
	return from + 1, nil
}

// walk scans from a record to the first one that begins at from or later. clean reports whether all records on the way
// were good.
func (b *boundary) walk(at, from int64) (start int64, clean bool, err error) {
	clean = true
	for need := input.OverrunBytes; at < from; {
		text, err := b.view(at, need, need+int(min(from-at, int64(b.readSize))))
		if err != nil {
			return 0, false, err
		}
		limit := int(min(from-at, int64(len(text))))
		end, wrong := b.scanner.scan(text, limit, b.eof)
		for wrong != nil && wrong.next > 0 {
			clean = false
			end, wrong = b.scanner.resume(text, wrong.next, limit, b.eof)
		}
		switch {
		case wrong != nil:
			if at, err = b.nextLine(at+int64(wrong.begin), b.in.Offset+b.in.Length); err != nil {
				return 0, false, err
			}
			clean, need = false, input.OverrunBytes
			continue
		case end == 0:
			need = len(text) + input.ReadSize(input.OverrunBytes, len(text), b.maxLine)
		default:
			need = input.OverrunBytes
		}
		at += int64(end)
		if b.eof && end == len(text) {
			break
		}
	}
	return at, clean, nil
}

// What nextIfQuoted returns instead of an offset.
const (
	impossible = -1
	unknown    = -2
)

// nextIfQuoted returns where the next record begins if the line at an offset is within quotes. The range begins at
// from. If keep is set, what is read of the range is kept for later.
func (b *boundary) nextIfQuoted(at, from int64, keep bool) (next int64, err error) {
	if b.noQuotes {
		return impossible, nil
	}
	c := quoteFinder{scanner: b.scanner}
	// The range is examined even if others have ruled out quotes, because the next range relies on that. What is kept of it is not read again.
	own, noQuote := from+min(b.in.Length, maxPeekBytes), true
	for pos := at; pos-at <= int64(b.maxLine); {
		text := b.cached(pos)
		if len(text) == 0 && keep && pos < from+maxPeekBytes {
			if text, err = b.keep(pos); err != nil {
				return 0, err
			}
			keep = len(text) > 0
		}
		if len(text) == 0 {
			if text, err = b.view(pos, 1, b.readSize); err != nil {
				return 0, err
			}
		}
		if len(text) == 0 {
			if c.odd {
				return pos, nil
			}
			return impossible, nil
		}
		mark, end := c.add(text)
		switch {
		case !end:
			pos, noQuote = pos+int64(len(text)), noQuote && bytes.IndexByte(text, '"') < 0
			if noQuote && b.quoteless.add(b.in, stretch{at, pos}) > int64(b.maxLine) && pos >= own {
				return impossible, nil
			}
		case mark < 0:
			return int64(mark), nil
		case pos+int64(mark)-at > int64(b.maxLine):
			return impossible, nil
		case text[mark] == '\n':
			return pos + int64(mark) + 1, nil
		default:
			return b.nextAfterField(pos + int64(mark) + 1)
		}
	}
	return impossible, nil
}

// nextAfterField returns where the next record begins if a field begins at an offset.
func (b *boundary) nextAfterField(at int64) (next int64, err error) {
	for need := input.OverrunBytes; ; need *= 2 {
		text, err := b.view(at, need, need)
		if err != nil {
			return 0, err
		}
		l := b.scanner.split(text, 0, b.scanner.escape)
		switch {
		case b.scanner.guessesEscapes() && bytes.Contains(text[:l.end], []byte(`\"`)):
			return unknown, nil
		case l.end == len(text) && !b.eof && l.end <= b.maxLine:
			continue
		case l.wrong != "" || l.end > b.maxLine+1:
			return impossible, nil
		}
		return min(at+int64(l.end)+1, b.file.Size()), nil
	}
}

// cached returns the part of text that begins at an offset of the file.
func (b *boundary) cached(at int64) []byte {
	if i := at - b.start; 0 <= i && i < int64(len(b.text)) {
		return b.text[i:]
	}
	return nil
}

// view returns at least the given number of bytes at an offset, or fewer at the end of the file. If it has to read, it
// reads n.
func (b *boundary) view(at int64, least, n int) ([]byte, error) {
	if text := b.cached(at); len(text) >= least || len(text) > 0 && b.eof {
		return text, nil
	}
	if err := b.seek(at); err != nil {
		return nil, err
	}
	n = int(min(int64(max(least, n)), b.file.Size()-at))
	if err := b.hold.Need(n, input.Position(b.in.Path, b.in.Offset)+": to find the next record"); err != nil {
		return nil, err
	}
	if n+padding > cap(b.text) {
		b.text = bufpool.Unzeroed(n + padding)
	}
	n, eof, err := b.file.Fill(b.text[:n])
	b.text, b.start, b.eof = pad(b.text[:n]), at, eof
	return b.text, err
}

// keep returns the next bytes of the range and keeps them, so that they are not read again. It returns none if there is
// no memory for them.
func (b *boundary) keep(at int64) ([]byte, error) {
	if err := b.seek(at); err != nil {
		return nil, err
	}
	return b.file.peek(int(min(int64(b.readSize), b.file.Size()-at)))
}

// seek prepares a read at an offset.
func (b *boundary) seek(at int64) error {
	b.alive()
	b.file.SkipTo(at)
	return b.ctx.Err()
}

// quoteFinder looks for the quote that ends a field.
type quoteFinder struct {
	*scanner

	before   byte // the byte before the current quotes
	escaped  bool // the text so far ends in an escape character that is not escaped itself
	odd      bool // the quotes in a row at the end of the text so far are odd in number; stays true after the closing quote
	spaced   bool // only spaces followed the closing quote so far
	returned bool // the last of them is a carriage return
}

// add looks at more text. mark is the offset of the delimiter or newline after the field, or says why there is none.
func (c *quoteFinder) add(text []byte) (mark int, end bool) {
	for i := 0; i < len(text); i++ {
		switch at := text[i]; {
		case at == '"' && c.escaped:
			c.escaped = false
		case at == '"' && !c.spaced:
			if c.guessesEscapes() && c.before == '\\' {
				return unknown, true
			}
			c.odd = !c.odd
		case c.odd && (at == '\n' || at == c.delimiter && !c.returned):
			return i, true
		case c.odd && !c.returned && (at == ' ' || at == '\t' || at == '\r'):
			c.spaced, c.returned = true, at == '\r'
		case c.odd:
			return impossible, true
		default:
			quote := bytes.IndexByte(text[i:], '"')
			if quote < 0 {
				quote = len(text) - i
			}
			if c.escape != 0 {
				if c.escaped { // whether this character is an escape or not, it escapes nothing
					quote = 1
				}
				c.escaped = !c.escaped && endsInEscape(text[i:i+quote], c.escape)
			}
			i += quote - 1
			c.before = text[i]
		}
	}
	return 0, false
}
