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

// FindObserved is Find, and calls observe with the name of each object that the store lists, whether it belongs to the input or not. So at
// least one object of each directory is observed whose parent Find has entered. After each page but the last, the directory in which
// it ends is observed too, because Find may skip the rest of it.
//
// If drop is not nil, the objects of a directory or a glob for which it returns true are not held, and it is no error if there are none. It
// may be called several times for an object. A version is the options that Resolve returns, a space, and the store's own version.
func (s *store) FindObserved(ctx context.Context, pattern string, skip func(directory string) bool, observe func(name string),
	drop func(provider.Object) bool,
) (found []provider.Object, left []string, err error) {
	n, c, err := s.locate(ctx, pattern)
	if err != nil {
		return nil, nil, err
	}
	return find(ctx, observer{&pager{Client: c}, n.with("").String(), observe}, n, skip, drop)
}

// observer is a Client that reports what it lists.
type observer struct {
	Client
	bucket  string // what the names begin with
	observe func(name string)
}

func (o observer) List(ctx context.Context, prefix string, from Cursor) (Page, error) {
	page, err := o.Client.List(ctx, prefix, from)
	for _, listed := range page.Objects {
		o.observe(o.bucket + listed.Key)
	}
	if page.Next != "" && len(page.Objects) > 0 {
		last := lastKey(page.Objects)
		o.observe(o.bucket + last[:strings.LastIndexByte(last, '/')+1])
	}
	return page, err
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
