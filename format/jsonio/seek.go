package jsonio

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/missingfield"
	"fletch/internal/base/files/content"
)

const (
	// maxContainers limits the arrays and objects around a record.
	maxContainers = 1000
	// A container remembers up to maxNames names, and up to maxNameBytes of each.
	maxNames     = 20
	maxNameBytes = 200
)

// container is an array or an object around records.
type container struct {
	end   byte  // its closing bracket
	start int64 // in the file's text
	level int   // how many names of the path lead to it
	// found says whether an object has the path's next name. Until then, names collects those that it has.
	found bool
	names []string
}

// form is what the beginning of a file says about its records.
type form struct {
	// whole means that the file's first range has all records, and that an array which is in no other value holds records.
	// The planner does not cut such a file, but a sample does.
	whole bool
	// commas means that they separate the records, so no line is a border. A sample reads the lines that happen to be records.
	commas bool
	array  bool // the file begins with one
}

func formOf(head []byte, lists bool) form {
	if lists || !content.Multiline(head) {
		return form{}
	}
	line, _, _ := bytes.Cut(bytes.TrimLeft(head, spaces), newline)
	return form{whole: true, array: line[0] == '[', commas: line[0] == '[' || bytes.HasSuffix(bytes.TrimRight(line, spaces), []byte("},"))}
}

// begin moves to the first record of a range that does not begin with its file. It returns false if there is none.
func (r *reader) begin() (bool, error) {
	if len(r.path) > 0 || r.form.whole && !r.sample {
		return false, nil
	}
	r.Lines = r.form.commas
	for {
		if err := r.skipLine(r.span.To); err != nil || r.offset() >= r.span.To {
			return false, err
		}
		if ok, err := r.ensure(); !ok {
			return false, err
		}
		if r.offset() >= r.span.From && (r.Lines || isBorder(r.before(), r.Bytes[r.at])) {
			return true, nil
		}
	}
}

// nextLine is seek for the usual case of JSON Lines, and small enough to be inlined. It returns false in all other cases.
func (r *reader) nextLine() bool {
	at := r.at + 1
	if at >= r.end || r.Bytes[at-1] != '\n' || r.Bytes[at] != '{' || r.base+int64(at) >= r.span.To || len(r.path) > 0 {
		return false
	}
	r.at, r.fresh, r.indent = at, true, 0
	return true
}

// seek moves to the next record. It returns false at the end of the range.
func (r *reader) seek() (found bool, err error) {
	for !found && err == nil {
		if ok, err := r.skipSpace(); err != nil {
			return false, err
		} else if !ok || r.offset() >= r.span.To && r.isBeyond() {
			return false, r.checkEnd()
		}
		if len(r.around) > 0 {
			found, err = r.seekInside(&r.around[len(r.around)-1])
		} else {
			found, err = r.seekOutside()
		}
	}
	return found, err
}

// isBeyond reports whether the text at the current offset, which is after the range, is left to others.
func (r *reader) isBeyond() bool {
	if r.sample || r.offset() >= r.in.Size { // it was added while the job ran
		return true
	}
	return len(r.around) == 0 && len(r.path) == 0 && !r.form.whole && isBorder(r.before(), r.Bytes[r.at])
}

// checkEnd fails if the file ends within a container.
func (r *reader) checkEnd() error {
	if len(r.around) == 0 || r.sample {
		return nil
	}
	what, offset := "array", r.offset()
	if r.around[len(r.around)-1].end == '}' {
		what = "object"
	}
	if bytes.HasSuffix(r.before(), newline) {
		offset--
	}
	return r.fail(offset, nil, &jsontext.Error{Why: "the file ends within its " + what + ": it was probably truncated, so write it again"})
}

// seekOutside moves past what precedes a record outside of all containers, or reports that a record begins here.
func (r *reader) seekOutside() (found bool, err error) {
	switch c := r.Bytes[r.at]; {
	case c == ',' && r.at+1 == r.end && !r.last:
		return false, r.extend(0)
	case c == ',' && (!r.fresh || isSpace(r.Bytes[r.at+1]) || r.Bytes[r.at+1] == '{'):
		r.consume(r.at + 1)
		return false, nil
	case len(r.path) > 0:
		return false, r.enter(0)
	case c == '[' && r.form.whole && !r.Lines:
		// Among objects, a bracket may also begin a line of a log.
		switch next := r.Bytes[r.Space(r.at+1)]; {
		case r.form.array || r.scalar || next == '{' || next == ']':
			return false, r.enter(0)
		case next == '\n' && !r.last && len(r.rest()) <= r.blocks.MaxLine:
			return false, r.extend(0)
		}
	}
	return true, nil
}

// seekInside is seekOutside within a container.
func (r *reader) seekInside(in *container) (found bool, err error) {
	switch c := r.Bytes[r.at]; {
	case c == ',':
		r.consume(r.at + 1)
	case c == in.end:
		if c == '}' && !in.found {
			err = r.fail(in.start, nil, &jsontext.Error{
				Why: fmt.Sprintf("the object has no member %q, which jsonio.RecordsAt names; it has %s", r.path[in.level], missingfield.List(in.names)),
			})
		}
		r.consume(r.at + 1)
		r.around = r.around[:len(r.around)-1]
	case in.end == '}':
		err = r.member(in)
	case in.level < len(r.path):
		err = r.enter(in.level)
	default:
		return true, nil
	}
	return false, err
}

// member enters the member of an object if the path names it, and skips it otherwise.
func (r *reader) member(in *container) error {
	name, value, err := r.Key(r.at)
	switch {
	case err == nil:
	case !r.last && len(r.rest()) <= r.blocks.MaxLine:
		return r.extend(min(2*len(r.rest()), r.blocks.MaxLine))
	case r.last && !bytes.ContainsAny(r.rest(), "]}"):
		r.consume(r.end) // checkEnd reports it
		return nil
	default:
		return r.errorAt(r.offset(), err) // not one record, and nothing tells where the next one is
	}
	wanted := string(name) == r.path[in.level]
	in.found = in.found || wanted
	if short := string(name[:min(len(name), maxNameBytes)]); !in.found && len(in.names) < maxNames && !slices.Contains(in.names, short) {
		in.names = append(in.names, short)
	}
	r.consume(value)
	if ok, err := r.skipSpace(); !ok {
		return err
	}
	if wanted {
		return r.enter(in.level + 1)
	}
	return r.skipValue()
}

// enter moves into the value that the first names of the path lead to. A null holds no records.
func (r *reader) enter(level int) error {
	const null = "null"
	for len(r.rest()) < len(null) && !r.last {
		if err := r.extend(0); err != nil {
			return err
		}
	}
	c := r.Bytes[r.at]
	switch {
	case len(r.around) == maxContainers:
		return r.errorAt(r.offset(), &jsontext.Error{Why: "there are too many arrays and objects within each other"})
	case c == '[', c == '{' && level < len(r.path):
		r.around = append(r.around, container{end: c + 2, start: r.offset(), level: level}) // as in jsontext
		r.consume(r.at + 1)
		return nil
	case bytes.HasPrefix(r.rest(), []byte(null)):
		r.consume(r.at + len(null))
		return nil
	}
	why := fmt.Sprintf("the value of %q is not an array, as jsonio.RecordsAt requires", r.path[len(r.path)-1])
	if level < len(r.path) {
		why = fmt.Sprintf("the value is not an object with the member %q, which jsonio.RecordsAt names", r.path[level])
	}
	if err := r.fail(r.offset(), nil, &jsontext.Error{Why: why}); err != nil {
		return err
	}
	if len(r.around) == 0 {
		return r.skipLine(math.MaxInt64)
	}
	if isCloser(c) {
		r.consume(r.at + 1)
		return nil
	}
	return r.skipValue()
}
