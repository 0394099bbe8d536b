// Package https reads single files from web servers, by names such as https://host/data.csv. Import it for its side effect. A web server can't
// list its files, and an output can't be written there. Package storage rejects URLs that contain credentials.
package https

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
	"fletch/storage/object"
	"fletch/storage/object/retry"
)

func init() {
	storage.Register("https", provider{})
	storage.Register("http", provider{})
}

// provider is a storage.Versioned.
type provider struct{}

// List implements storage.Provider.
func (p provider) List(ctx context.Context, name string) ([]storage.Info, error) {
	found, _, err := p.Find(ctx, name, nil)
	if err != nil {
		return nil, err
	}
	return []storage.Info{found[0].Info}, nil
}

// Find implements storage.Versioned. It sends one small request.
func (provider) Find(ctx context.Context, name string, _ func(string) bool) (found []storage.Object, left []string, err error) {
	if err := check(name); err != nil {
		return nil, nil, err
	}
	v, err := find(ctx, name)
	if err != nil {
		return nil, nil, fmt.Errorf("input %s: %w", name, err)
	}
	return []storage.Object{{Info: storage.Info{Name: name, Size: v.size}, Version: v.String(), Whole: v.whole}}, nil, nil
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

// Open implements storage.Provider.
func (p provider) Open(ctx context.Context, name string) (storage.File, error) {
	found, _, err := p.Find(ctx, name, nil)
	if err != nil {
		return nil, err
	}
	return p.OpenRange(ctx, plan.FileRange{Path: name, Length: found[0].Size, Size: found[0].Size, Stamp: found[0].Version})
}

// OpenRange implements storage.Versioned. Reading sends the requests.
func (provider) OpenRange(ctx context.Context, r plan.FileRange) (storage.File, error) {
	if v := parseVersion(r.Stamp); v.whole {
		return newWhole(ctx, r.Path, v)
	}
	return object.ReadAhead(ctx, provider{}, r.Stamp, r), nil
}

// Expect implements storage.Versioned. There are never many files, because each has to be named.
func (provider) Expect(ctx context.Context, _ []plan.FileRange) context.Context { return ctx }

// Get implements object.Getter, for files on a server that supports range requests.
func (provider) Get(ctx context.Context, name, version string, offset, length int64) (body io.ReadCloser, err error) {
	err = retry.Do(ctx, serverOf(name), func(ctx context.Context) error {
		body, err = get(ctx, name, parseVersion(version), offset, length)
		return err
	})
	return body, err
}
