package object

import (
	"context"
	"strings"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/provider"
)

// The methods in this file let package listing look for the tables around an input.

// Resolve returns a pattern without its options, and the options.
func (s *store) Resolve(pattern string) (bare, options string, err error) {
	n, err := parse(pattern, s.options)
	return n.String(), n.options, err
}

// Browse returns the objects whose names begin with a prefix, in the bucket and with the options of a pattern. It stops after the page that
// gives it enough objects, and sets more if that is not the last one. It may leave out the names up to after, which is empty or has the prefix.
func (s *store) Browse(ctx context.Context, pattern, prefix, after string, enough int) (found []provider.Object, more bool, err error) {
	n, c, err := s.locate(ctx, pattern)
	if err != nil {
		return nil, false, err
	}
	for from := (Cursor{Enough: enough, After: strings.TrimPrefix(after, n.with("").String())}); ; {
		page, err := c.List(ctx, prefix[len(n.with("").String()):], from)
		if err != nil {
			return nil, false, err
		}
		for _, o := range page.Objects {
			found = append(found, provider.Object{Name: n.with(o.Key).String(), Size: o.Size, Version: fileref.Stamp(n.options, o.Version)})
		}
		if page.Next == "" || len(found) >= enough || c.Limits().Unordered {
			return found, page.Next != "", nil
		}
		from = Cursor{Token: page.Next}
	}
}
