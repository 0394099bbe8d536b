// Package catalog is a client of Iceberg REST catalogs. Parse names a table, and Load returns its metadata and the options of its store.
// Credentials that a catalog vends go to the stores through package catalogcreds, never to the caller. The package does not interpret the metadata.
// The comment of iceberg.Catalog has the options and variables.
package catalog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/fileref"
)

// Table is the name of a table in a catalog. It is safe for concurrent use.
type Table struct {
	base    string // the catalog's URL, without options and without a slash at the end
	options url.Values
	levels  []string // those of the namespace, then the table
}

var (
	knownOptions = []string{
		"warehouse", "scope", "oauth2_server", "sigv4", "region", "s3_endpoint", "env", "vending", "allow_http",
		fileref.SingleWriter,
	}
	switches = []string{"vending", "allow_http", fileref.SingleWriter}
	word     = regexp.MustCompile(`^[\w-]{0,64}$`)
)

// Parse checks a catalog's URL and the name of a table, such as sales.orders. It does no I/O and reads no secret. After it, the stores of this
// process understand the options that Load returns in any process. Its errors don't repeat the URL, in case that has a secret.
func Parse(catalogURL, table string) (*Table, error) {
	base, query, _ := strings.Cut(catalogURL, "?")
	if scheme, _, _ := strings.Cut(strings.ToLower(base), "://"); scheme != "http" && scheme != "https" {
		return nil, fault.Permanentf("only REST catalogs are supported: name the catalog as in https://example.com/catalog?warehouse=NAME")
	}
	options, err := url.ParseQuery(query)
	if err != nil || origin(base) == "" {
		return nil, fault.Permanentf("name the catalog as in https://example.com/catalog?warehouse=NAME, without a user or a password: " +
			"put credentials into ICEBERG_TOKEN or ICEBERG_CREDENTIAL")
	}
	for name, values := range options {
		if err := checkOption(name, values); err != nil {
			return nil, err
		}
	}
	t := &Table{base: strings.TrimRight(base, "/"), options: options, levels: strings.Split(table, ".")}
	if len(t.levels) < 2 || slices.Contains(t.levels, "") || strings.Contains(table, "://") {
		return nil, fault.Permanentf("%q is not the name of a table in a catalog: give its namespace and its name, as in sales.orders", table)
	}
	catalogcreds.Register(t.key(), t.credentials)
	return t, nil
}

func checkOption(name string, values []string) error {
	var want string
	switch value := values[0]; {
	case !slices.Contains(knownOptions, name):
		return fault.Permanentf("a catalog has no option %.20q: its options are %s. Put credentials into ICEBERG_TOKEN or ICEBERG_CREDENTIAL",
			name, strings.Join(knownOptions, ", "))
	case len(values) > 1 || value == "":
		want = "one value"
	case slices.Contains(switches, name) && value != "true" && value != "false":
		want = "true or false"
	case (name == "oauth2_server" || name == "s3_endpoint") && origin(value) == "":
		want = "a URL like https://example.com, without credentials or parameters"
	case (name == "sigv4" || name == "region" || name == "env") && !word.MatchString(value):
		want = "a single word"
	default:
		return nil
	}
	return fault.Permanentf("the catalog's option %s needs %s", name, want)
}

// origin returns the scheme, host and port of a URL of HTTP. It returns "" for anything else, and for a URL with parts that may be secret.
func origin(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(address, "?#") {
		return ""
	}
	port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + ":" + port
}

// Name returns a URL that identifies the catalog, the warehouse and the table. Positions are stored under it, so it must never change, and does
// not depend on how the job logs in.
func (t *Table) Name() string {
	name := t.base + "/"
	if warehouse := t.options.Get("warehouse"); warehouse != "" {
		name += "v1/" + escape(warehouse) + "/" // v1 marks the end of the catalog's own path, as in the protocol
	}
	return name + escape(strings.Join(t.levels, "."))
}

// escape returns a name as an element of a path. Catalogs in Java take a plus sign for a space.
func escape(name string) string { return strings.ReplaceAll(url.QueryEscape(name), "+", "%20") }

// key stands for the table's credentials in plans.
func (t *Table) key() string {
	sum := sha256.Sum256([]byte(t.Name() + "?" + t.options.Encode()))
	return hex.EncodeToString(sum[:6])
}

func (t *Table) wantsVending() bool { return t.options.Get("vending") != "false" }

// Loaded is the current version of a table.
type Loaded struct {
	Metadata []byte // JSON
	Location string // of the metadata file; it may be empty
	Options  string // of the store that holds the table, as after the question mark of an object's name; they have no secret
}

// Load asks the catalog for the table. It retries transient failures as the stores do.
func (t *Table) Load(ctx context.Context) (Loaded, error) { return t.loadWith(ctx, false) }

// LoadToWrite is Load with the options for encrypting new files. Readers need none, so their plans stay small.
func (t *Table) LoadToWrite(ctx context.Context) (Loaded, error) { return t.loadWith(ctx, true) }

func (t *Table) loadWith(ctx context.Context, encryption bool) (Loaded, error) {
	r, err := t.load(ctx, "")
	if err != nil {
		return Loaded{}, err
	}
	options, err := t.storeOptions(r)
	if err == nil && encryption {
		err = r.addEncryption(options)
	}
	if err != nil {
		return Loaded{}, t.fail(err)
	}
	catalogcreds.Register(t.key(), t.credentials, r.credentials()...)
	return Loaded{Metadata: r.Metadata, Location: r.Location, Options: options.Encode()}, nil
}

// credentials is a catalogcreds.Fetch. It loads the table without its history, because not all catalogs have the route for credentials alone.
func (t *Table) credentials(ctx context.Context) ([]*catalogcreds.Credentials, error) {
	r, err := t.load(ctx, "?snapshots=refs")
	if err != nil {
		return nil, err
	}
	return r.credentials(), nil
}

func (t *Table) fail(err error) error {
	return fmt.Errorf("load %s from the catalog %s: %w", strings.Join(t.levels, "."), t.base, err)
}
