package csvio

import "fmt"

// delimiters are the common ones. The first is the default.
const delimiters = ",;\t|"

// detectHead is headOf for a file whose delimiter no option may have named. If a comma does not yield the wanted
// columns, it takes the one other delimiter that does.
func (r *settings) detectHead(path string, text []byte, eof, converted bool) (*head, error) {
	h, err := r.headOf(path, text, eof, converted)
	// Names prove a delimiter. A number of fields does not: Aldorf;12,5 has two either way.
	counted := h != nil && r.noHeader && len(h.names) > 0 && h.required > 1 && h.delimiter == r.delimiter
	if err == nil && (r.hasDelimiter || !counted) {
		return h, nil
	}
	var others []*head
	for _, c := range []byte(delimiters) {
		if c == r.delimiter || c == r.comment || c == r.escape {
			continue
		}
		with := *r
		with.options = new(*r.options)
		with.delimiter = c
		switch other, wrong := with.headOf(path, text, eof, converted); {
		case other == nil && wrong == nil:
			return nil, nil
		case other != nil && other.delimiter == c: // else the file names its own
			others = append(others, other)
		}
	}
	switch {
	case h == nil && len(others) == 1 && !r.hasDelimiter:
		return others[0], nil
	case h == nil && len(others) > 0 && r.noHeader: // with a header, the error has this advice
		const advice = "%w: if the delimiter is %q, give Read the option csvio.Delimiter(%[2]q)"
		return nil, fmt.Errorf(advice, err, others[0].delimiter)
	}
	for _, other := range others {
		if _, wrong := r.scanBeginning(other, text, eof); h != nil && wrong == nil {
			return nil, fmt.Errorf("the delimiter may be ',' or %q: give Read the option csvio.Delimiter(',') or "+
				"csvio.Delimiter(%[1]q)", other.delimiter)
		}
	}
	return h, err
}
