package jsonio

import (
	"fletch/engine"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/internal/driver/probe"
)

// Open implements probe.Format.
func (o *options) Open(r *probe.Request) (engine.Reader, error) {
	return newReader(r.Files(), r.Schema, r.Scalar, &settings{
		ctx: r.Context, maxLine: probe.MaxLine, path: o.path, arrays: r.Arrays, memory: r,
		start: probe.Lazily[lines.Block], do: r.Do, alive: r.Alive, reject: r.Reject,
	}), nil
}

// Parse returns the first value of a text, with those in it down to a depth, and the text after it. If the value is not valid, it has what
// comes before the error, and rest begins there.
func (*options) Parse(text []byte, depth int) (v probe.Value, rest []byte, valid bool) {
	t := &jsontext.Text{Bytes: append(text[:len(text):len(text)], '\n')}
	v, end, err := parseValue(t, t.Space(0), depth)
	return v, text[min(t.Space(end), len(text)):], err == nil
}

func parseValue(t *jsontext.Text, start, depth int) (v probe.Value, end int, err error) {
	open := t.Bytes[start]
	if open != '{' && open != '[' || depth == 0 {
		end, err := t.Skip(start)
		return probe.Value{Text: t.Bytes[start:max(end, start+1)]}, end, err
	}
	end, err = t.Items(start, func(at int) (_ int, err error) {
		var key []byte
		if open == '{' {
			if key, at, err = t.Key(at); err != nil {
				return at, err
			}
		}
		name := string(key)
		inner, end, err := parseValue(t, at, depth-1)
		inner.Name = name
		v.Inner = append(v.Inner, inner)
		return end, err
	})
	v.Text = t.Bytes[start:end]
	return v, end, err
}
