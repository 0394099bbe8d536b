package jsontext

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"fletch/internal/base/data/convert"
)

// Text is JSON that is being read.
type Text struct {
	// Bytes ends in a newline that follows the last value. Any other newline outside of a value is a space if Lines is not
	// set. No value has a newline within a string.
	Bytes []byte
	// Lines says that a newline ends a record.
	Lines bool

	scratch     []byte // holds a string without its escapes
	underGoName bool   // the current value is within a member that has a Go name in place of its tag's name
	inDirectory bool   // the text is from the name of a directory
	inField     bool   // the text is a part of another format, whose strings may have any bytes
}

// Eight bytes are read as a little-endian number, so its lowest byte is the first one.
const (
	ones = 0x0101010101010101
	tops = 0x8080808080808080
)

// nonZero sets the top bit of each byte that is not zero. The other bits have no meaning.
func nonZero(word uint64) uint64 { return word&^tops + ^uint64(tops) | word }

// Space returns the offset of the first byte at an offset or after it that is not a space. At the end of the text, that is
// the last newline.
func (t *Text) Space(at int) int {
	for ; ; at++ {
		switch t.Bytes[at] {
		case ' ', '\t', '\r':
		case '\n':
			if t.Lines || at == len(t.Bytes)-1 {
				return at
			}
		default:
			return at
		}
	}
}

// quoted returns the offset of the quote that ends the string at an offset, and whether the string has escapes. Control
// characters in it are accepted, because they are unambiguous even if a program forgot to escape them. If the string
// has no end, quoted returns the offset of a newline. seen is the OR of the string's bytes, and of a few after it.
func (t *Text) quoted(at int) (end int, escaped bool, seen uint64) {
	const quotes, escapes, newlines = '"' * ones, '\\' * ones, '\n' * ones
	for at++; ; {
		if at+8 <= len(t.Bytes) {
			word := binary.LittleEndian.Uint64(t.Bytes[at:])
			seen |= word
			marks := ^(nonZero(word^quotes) & nonZero(word^escapes) & nonZero(word^newlines)) & tops
			if marks == 0 {
				at += 8
				continue
			}
			at += bits.TrailingZeros64(marks) / 8
		}
		switch t.Bytes[at] {
		case '"', '\n':
			return at, escaped, seen
		case '\\':
			escaped = true
			if at++; t.Bytes[at] == '\n' {
				return at, true, seen
			}
		}
		seen |= uint64(t.Bytes[at])
		at++
	}
}

// text returns what the string at an offset stands for, and where it ends. The result is valid until the next call.
// A string that is not UTF-8 is returned along with its error.
func (t *Text) text(at int) (s []byte, next int, err error) {
	end, escaped, seen := t.quoted(at)
	s = t.Bytes[at+1 : end]
	if escaped || t.Bytes[end] == '\n' {
		if s, err = t.unescape(at, end); err != nil {
			return nil, at, err
		}
	}
	if escaped || seen&tops != 0 {
		err = t.checkUTF8(s, t.Bytes[at:end])
	}
	return s, end + 1, err
}

// unescape returns the string at an offset without its escapes. end is what quoted has returned.
func (t *Text) unescape(at, end int) ([]byte, error) {
	if t.Bytes[end] == '\n' {
		return nil, t.Invalid(at, "the string is not closed")
	}
	s, bad := appendUnescaped(slices.Grow(t.scratch[:0], end-at), t.Bytes[at+1:end])
	if cap(s) <= maxKeptBytes {
		t.scratch = s
	}
	if bad >= 0 {
		return nil, t.Invalid(at+1+bad, "the escape is not valid")
	}
	return s, nil
}

// number is a number as it is written: its digits as an integer, times ten to the power of exp.
type number struct {
	digits   uint64
	exp      int
	negative bool
	rounded  bool // digits lacks the last ones
}

// maxExp keeps the sum of two exponents from overflowing. No type has numbers of that size.
const maxExp = 1 << 30

// number parses the number at an offset. next is at if there is none.
func (t *Text) number(at int) (n number, next int) {
	i := at
	if t.Bytes[i] == '-' {
		n.negative = true
		i++
	}
	first := i
	i = n.add(t.Bytes, i)
	if i == first || t.Bytes[first] == '0' && i-first > 1 {
		return n, at
	}
	if t.Bytes[i] == '.' {
		point := i
		i = n.add(t.Bytes, i+1)
		if i == point+1 {
			return n, at
		}
		n.exp -= i - point - 1
	}
	if t.Bytes[i]|' ' != 'e' {
		return n, i
	}
	i++
	minus := t.Bytes[i] == '-'
	if minus || t.Bytes[i] == '+' {
		i++
	}
	exp, from := 0, i
	for ; t.Bytes[i]-'0' <= 9; i++ {
		exp = min(10*exp+int(t.Bytes[i]-'0'), maxExp)
	}
	if i == from {
		return n, at
	}
	if minus {
		exp = -exp
	}
	n.exp += exp
	return n, i
}

// add adds the digits at an offset and returns where they end. Digits that don't fit are dropped, which makes exp larger.
func (n *number) add(text []byte, at int) int {
	for ; ; at++ {
		digit := uint64(text[at] - '0')
		if digit > 9 {
			return at
		}
		const full = (1<<64 - 1) / 10
		if n.digits < full || n.digits == full && digit <= (1<<64-1)%10 && n.exp == 0 {
			n.digits = 10*n.digits + digit
			continue
		}
		n.exp++
		n.rounded = n.rounded || digit != 0
	}
}

// whole returns the number's magnitude if it is an integer that fits, such as 30.0 or 3e1.
func (n *number) whole() (magnitude uint64, ok bool) {
	magnitude = n.digits
	if n.rounded {
		return 0, false
	}
	if magnitude == 0 {
		return 0, true
	}
	for exp := n.exp; exp != 0; {
		if exp < 0 {
			if magnitude%10 != 0 {
				return 0, false
			}
			magnitude /= 10
			exp++
			continue
		}
		high, low := bits.Mul64(magnitude, 10)
		if high != 0 {
			return 0, false
		}
		magnitude = low
		exp--
	}
	return magnitude, true
}

// Skip returns where the value at an offset ends. With an error, it returns where the token begins that is wrong.
func (t *Text) Skip(at int) (next int, err error) { return t.skip(at, 0) }

func (t *Text) skip(at, depth int) (next int, err error) {
	switch c := t.Bytes[at]; c {
	case '"':
		end, escaped, _ := t.quoted(at)
		if escaped || t.Bytes[end] == '\n' {
			if _, err := t.unescape(at, end); err != nil {
				return at, err
			}
		}
		return end + 1, nil
	case '{', '[':
		if depth == convert.MaxDepth {
			return at, t.Invalid(at, "there are too many arrays and objects within each other")
		}
		return t.skipNested(at, depth)
	default:
		if c == '-' || c-'0' <= 9 {
			if _, next = t.number(at); next > at {
				return next, nil
			}
		}
		for _, word := range []string{"null", "true", "false", "NaN", "Infinity", "-Infinity"} {
			if t.has(at, word) {
				return at + len(word), nil
			}
		}
	}
	return at, t.Invalid(at, "")
}

func (t *Text) skipNested(at, depth int) (next int, err error) {
	open := t.Bytes[at]
	end := open + 2 // ] follows [ after one other character, and } follows {
	if at = t.Space(at + 1); t.Bytes[at] == end {
		return at + 1, nil
	}
	for {
		if open == '{' {
			if _, at, err = t.Key(at); err != nil {
				return at, err
			}
		}
		if at, err = t.skip(at, depth+1); err != nil {
			return at, err
		}
		var more bool
		if at, more, err = t.after(at, end); !more || err != nil {
			return at, err
		}
	}
}

// Items calls read for each element of the array at an offset, or each member of the object, and returns where that
// ends. read returns where the item ends.
func (t *Text) Items(at int, read func(item int) (int, error)) (next int, err error) {
	end := t.Bytes[at] + 2 // as in skipNested
	if next = t.Space(at + 1); t.Bytes[next] == end {
		return next + 1, nil
	}
	for more := true; more && err == nil; {
		if next, err = read(next); err == nil {
			next, more, err = t.after(next, end)
		}
	}
	return next, err
}

// members is Items for an object, with the name of each member and the offset of its value.
func (t *Text) members(at int, read func(name []byte, value int) (int, error)) (next int, err error) {
	return t.Items(at, func(member int) (int, error) {
		name, value, err := t.Key(member)
		if err != nil {
			return value, err
		}
		return read(name, value)
	})
}

// Key returns the name of the member at an offset, and where its value begins. The name is valid until the next call.
func (t *Text) Key(at int) (name []byte, value int, err error) {
	if t.Bytes[at] != '"' {
		return nil, at, t.Invalid(at, "a name in quotes is missing")
	}
	name, end, err := t.text(at)
	if end == at { // a name in another encoding is no error, because its member may be skipped
		return nil, at, err
	}
	if at = t.Space(end); t.Bytes[at] != ':' {
		return nil, at, t.Invalid(at, "a colon is missing")
	}
	return name, t.Space(at + 1), nil
}

// after returns where the next element begins after the one that ends at an offset. If there is none, it returns where the
// array or the object ends, whose last byte is end.
func (t *Text) after(at int, end byte) (next int, more bool, err error) {
	c := t.Bytes[at]
	if c != ',' && c != end {
		at = t.Space(at)
		c = t.Bytes[at]
	}
	switch c {
	case ',':
		at++
		if t.Bytes[at] <= ' ' {
			at = t.Space(at)
		}
		if t.Bytes[at] == end { // a comma that was typed or generated after the last element
			return at + 1, false, nil
		}
		return at, true, nil
	case end:
		return at + 1, false, nil
	}
	return at, false, t.Invalid(at, "a comma or "+string(end)+" is missing")
}

// endLine returns the offset of the newline after a record that ends at an offset.
func (t *Text) endLine(at int) (end int, err error) {
	if end = t.Space(at); t.Bytes[end] == ',' {
		end = t.Space(end + 1)
	}
	if t.Bytes[end] != '\n' {
		return at, t.Invalid(end, "something follows the record in its line")
	}
	return end, nil
}

// has reports whether a word is at an offset, and no letter follows it.
func (t *Text) has(at int, word string) bool {
	rest := t.Bytes[at:]
	return len(rest) > len(word) && string(rest[:len(word)]) == word && !isWord(rest[len(word)])
}

func isWord(c byte) bool {
	return c-'0' <= 9 || c|' '-'a' < 26 || c == '_' || c == '.' || c == '-' || c == '+'
}
