package table

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/url"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// Store reaches the files of one table. Its methods take locations as metadata has them, without escapes: file:/a, s3a://bucket/a.
type Store struct {
	Root    string `json:"root"`             // an absolute path or a URL as Fletch spells it, without a slash at its end
	Options string `json:"options,omitzero"` // of the object store that has Root
	// Moved is the former location of a table that was copied to Root. Locations below it are then read below Root.
	Moved string `json:"moved,omitzero"`
	// Version tells apart the files of tables that have had the same place, in the caches of a process. If it is empty, nothing is cached.
	Version string `json:"version,omitzero"`
}

// OpenStore returns the store for a name that a user has given.
func OpenStore(ctx context.Context, name string) (s Store, err error) {
	if s.Root, s.Options, err = listing.ResolveTable(ctx, name); err == nil {
		return StoreAt(s.Root, s.Options)
	}
	return s, err
}

// StoreAt returns the store for a location that a catalog has given.
func StoreAt(location, options string) (Store, error) {
	root, _ := normalize(location)
	s := Store{Root: strings.TrimRight(root, "/"), Options: options}
	var err error
	_, s.Options, err = s.resolve(location)
	return s, err
}

// normalize spells a location as Fletch does. host is set for Hadoop's form of Azure's names, container@account.dfs.core.windows.net.
func normalize(location string) (name, host string) {
	if path, ok := fileref.LocalPath(location); ok {
		return path, ""
	}
	scheme, rest, _ := strings.Cut(location, "://")
	if scheme = fileref.SchemeAliases[scheme]; scheme == "" {
		return location, ""
	}
	bucket, key, _ := strings.Cut(rest, "/")
	if scheme == "az" {
		bucket, host, _ = strings.Cut(bucket, "@")
	}
	return scheme + "://" + bucket + "/" + key, host
}

func schemeOf(name string) string {
	if scheme, _, ok := strings.Cut(name, "://"); ok && !strings.Contains(scheme, "/") {
		return scheme
	}
	return ""
}

// resolve returns the name and the options for a location. Metadata in a store must not make a worker read its own disk or ask a web server.
func (s Store) resolve(location string) (name, options string, err error) {
	name, host := normalize(location)
	if s.Moved != "" {
		was, _ := normalize(s.Moved)
		if rest, ok := strings.CutPrefix(name, strings.TrimRight(was, "/")+"/"); ok {
			name, host = s.Root+"/"+rest, ""
		} else if base, ok := strings.CutSuffix(s.Root, "/"+was); ok && schemeOf(name) == "" && !strings.HasPrefix(name, "/") {
			name = base + "/" + name // relative to the same directory as the table's former location
		}
	}
	switch scheme := schemeOf(name); {
	case scheme == "http" || scheme == "https":
		return "", "", Errorf("a table can't be read from a web server: name it by a path, or by the URL of an object store")
	case scheme == "" && !strings.HasPrefix(name, "/"):
		return "", "", Errorf("the metadata names the file %.200q, which is neither an absolute path nor a URL", location)
	case scheme == schemeOf(s.Root):
		options = s.Options
	case scheme != "s3" && scheme != "gs" && scheme != "az":
		return "", "", Errorf("the metadata names the file %.200q, which is not in an object store that Fletch knows", location)
	}
	if host != "" {
		options, err = withAccount(options, host, location)
	}
	return name, options, err
}

// withAccount adds the Azure account of a host to some options. In another cloud, the same name may be a stranger's account.
func withAccount(options, host, location string) (string, error) {
	account, _, _ := strings.Cut(host, ".")
	values, err := url.ParseQuery(options)
	if !strings.HasSuffix(host, ".core.windows.net") && !values.Has("endpoint") {
		return "", Errorf("the metadata names the file %.200q, which is not in Azure's public cloud: name the table by its az:// URL, with the option endpoint", location)
	}
	if err != nil || values.Has("account") && values.Get("account") != account || strings.Trim(account, "abcdefghijklmnopqrstuvwxyz0123456789") != "" {
		return "", Errorf("the metadata names the file %.200q, which is in another storage account than the table", location)
	}
	values.Set("account", account)
	return values.Encode(), nil
}

// File returns the range of all of a Parquet file whose size the metadata has.
func (s Store) File(location string, size int64) (plan.FileRange, error) {
	name, options, err := s.resolve(location)
	if err == nil && size < 0 {
		err = Errorf("the metadata gives the file %.200q a negative size", location)
	}
	return plan.FileRange{Path: name, Length: size, Size: size, Blocks: true, Stamp: fileref.Stamp(options, s.Version)}, err
}

// at returns the store for the data of a snapshot.
func (s Store) at(snapshot string) Store {
	s.Version = fmt.Sprintf("%s%x", fileref.ImmutableVersion, crc32.ChecksumIEEE([]byte(snapshot)))
	return s
}

// Folder returns a directory, to write there.
func (s Store) Folder(ctx context.Context, location string) (provider.Folder, error) {
	name, options, err := s.resolve(location)
	if err == nil && schemeOf(name) != "" && strings.Contains(name, "?") { // see Open
		err = Errorf("the metadata names the directory %.200q, which has a question mark", location)
	}
	if err != nil {
		return nil, err
	}
	return provider.FolderAt(ctx, strings.TrimSuffix(name+"?"+options, "?"))
}

// maxListed limits a listing of metadata.
const maxListed = 1_000_000

// List returns the files of one directory whose names begin with a prefix, in order. If after is not empty, it has only those whose names
// continue with something greater. A missing directory has no files.
func (s Store) List(ctx context.Context, prefix, after string) ([]provider.Object, error) {
	name, options, err := s.resolve(prefix)
	if err != nil {
		return nil, err
	}
	if after != "" {
		after = name + after
	}
	return listing.Browse(ctx, name, options, after, maxListed)
}

// Open opens a file of metadata, to be read from front to back. A size of zero is unknown, which costs a request.
func (s Store) Open(ctx context.Context, location string, size int64) (provider.File, error) {
	r, err := s.File(location, size)
	switch options, _ := fileref.ParseStamp(r.Stamp); {
	case err != nil:
		return nil, err
	case schemeOf(r.Path) == "":
		return openLocal(ctx, r.Path)
	case size > 0:
		r.Blocks = false
		return provider.OpenRange(ctx, r)
	case strings.Contains(r.Path, "?"): // what follows could pass for options, and choose another endpoint
		return nil, Errorf("the metadata names the file %.200q, which has a question mark", location)
	default:
		return provider.Open(ctx, strings.TrimSuffix(r.Path+"?"+options, "?"))
	}
}

// openLocal opens a file of metadata on a disk, unless a Git repository has only a pointer in its place.
func openLocal(ctx context.Context, path string) (provider.File, error) {
	f, err := provider.Open(ctx, path)
	if err != nil || f.Size() > content.MaxPointerBytes {
		return f, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
	if err = cmp.Or(err, fault.WithClass(fault.Permanent, content.PointerError(path, text))); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// ReadAll returns the content of a file that has at most limit bytes. size is that of Open.
func (s Store) ReadAll(ctx context.Context, location string, size, limit int64) (_ []byte, err error) {
	f, err := s.Open(ctx, location, size)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if f.Size() > limit {
		return nil, Errorf("%s has %s, and Fletch reads at most %s of such a file", location, units.Memory(f.Size()), units.Memory(limit))
	}
	data := make([]byte, f.Size())
	if _, err := io.ReadFull(io.NewSectionReader(f, 0, f.Size()), data); err != nil {
		return nil, fmt.Errorf("read %s: %w", location, err)
	}
	return data, nil
}
