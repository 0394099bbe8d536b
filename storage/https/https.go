// Package https reads single files from web servers, by names such as https://host/data.csv. Import it for its side effect. A web server can't
// list its files, and an output can't be written there. Package pathname rejects URLs that contain credentials.
package https

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

func init() {
	provider.Register("https", servers{})
	provider.Register("http", servers{})
}

// servers is a provider.Versioned.
type servers struct{}

// List implements provider.Provider.
func (p servers) List(ctx context.Context, name string) ([]provider.Info, error) {
	found, _, err := p.Find(ctx, name, nil)
	if err != nil {
		return nil, err
	}
	return []provider.Info{found[0].Info}, nil
}

// Find implements provider.Versioned. It sends one small request.
func (servers) Find(ctx context.Context, name string, _ func(string) bool) (found []provider.Object, left []string, err error) {
	if err := check(name); err != nil {
		return nil, nil, err
	}
	v, err := find(ctx, name)
	if err != nil {
		return nil, nil, fmt.Errorf("input %s: %w", name, err)
	}
	return []provider.Object{{Name: name, Size: v.size, Version: v.String(), Whole: v.whole}}, nil, nil
}

// check refuses names that are not those of one file.
func check(name string) error {
	u, err := url.Parse(name)
	address, _, _ := strings.Cut(name, "?")
	_, host, _ := strings.Cut(address, "://")
	_, path, _ := strings.Cut(host, "/")
	switch {
	case err != nil:
		if invalid, ok := errors.AsType[*url.Error](err); ok {
			err = invalid.Err
		}
		return fault.Permanentf("input %s is not a valid URL: %w", name, err)
	case u.Host == "":
		return fault.Permanentf("input %s: the URL has no host", name)
	case strings.ContainsAny(path, "*[]{}"):
		return fault.Permanentf("input %s: a web server can't list its files, so name each one instead of a glob. If the file's name has these characters, "+
			"write %%2A for *, %%5B and %%5D for [ and ], and %%7B and %%7D for { and }", name)
	case u.RawQuery == "" && (u.Path == "" || strings.HasSuffix(u.Path, "/")):
		return fault.Permanentf("input %s is a directory, and a web server can't list its files: name each one", name)
	}
	return nil
}

// Open implements provider.Provider.
func (p servers) Open(ctx context.Context, name string) (provider.File, error) {
	found, _, err := p.Find(ctx, name, nil)
	if err != nil {
		return nil, err
	}
	return p.OpenRange(ctx, plan.FileRange{Path: name, Length: found[0].Size, Size: found[0].Size, Stamp: found[0].Version})
}

// OpenRange implements provider.Versioned. Reading sends the requests.
func (servers) OpenRange(ctx context.Context, r plan.FileRange) (provider.File, error) {
	if v := parseVersion(r.Stamp); v.whole {
		return newWhole(ctx, r.Path, v)
	}
	return object.ReadAhead(ctx, servers{}, r.Stamp, r), nil
}

// Expect implements provider.Versioned. There are never many files, because each has to be named.
func (servers) Expect(ctx context.Context, _ []plan.FileRange) context.Context { return ctx }

// Get implements object.Getter, for files on a server that supports range requests.
func (servers) Get(ctx context.Context, name, version string, offset, length int64) (body io.ReadCloser, err error) {
	err = retry.Do(ctx, serverOf(name), func(ctx context.Context) error {
		body, err = get(ctx, name, parseVersion(version), offset, length)
		return err
	})
	return body, err
}
