package catalog

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/files/fileref"
)

// maxEndpointBytes limits what a catalog can add to each file of a plan.
const maxEndpointBytes = 300

// result is the protocol's LoadTableResult.
type result struct {
	Metadata     json.RawMessage
	Location     string `json:"metadata-location"`
	Config       properties
	Grants       []grant                    `json:"storage-credentials"`
	Signing      *struct{}                  `json:"remote-signing-config"`
	Restrictions map[string]json.RawMessage `json:"read-restrictions"`

	root place // of the table
}

// grant is the protocol's StorageCredential.
type grant struct {
	Prefix string
	Config properties
}

// parseResult decodes an answer, and refuses a table that may not be read from its files. config is that of the catalog.
func parseResult(body []byte, config properties) (*result, error) {
	var (
		r        result
		metadata struct{ Location string }
	)
	if json.Unmarshal(body, &r) != nil || json.Unmarshal(r.Metadata, &metadata) != nil || cmp.Or(metadata.Location, r.Location) == "" {
		return nil, fault.Permanentf("the answer is not a table's metadata: %s", checkURL)
	}
	r.Config, r.root = config.with(r.Config), placeOf(cmp.Or(metadata.Location, r.Location))
	if mode := cmp.Or(r.Config["scan-planning-mode"], "client"); !strings.EqualFold(mode, "client") {
		return nil, fault.Permanentf("it demands server-side scan planning (scan-planning-mode is %.20q), which Fletch does not support: "+
			"ask for direct access to the table's files", mode)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Restrictions)) {
		if !slices.Contains([]string{"null", "[]", "{}"}, strings.Join(strings.Fields(string(r.Restrictions[name])), "")) {
			return nil, fault.Permanentf("it demands the read restriction %.100q, which Fletch does not support: ask for access to the whole table", name)
		}
	}
	return &r, nil
}

// place is a location, or a prefix of locations, in the terms of Fletch's stores.
type place struct {
	scheme, name string // name begins with the scheme
	host         string // only in Azure: ACCOUNT.dfs.core.windows.net
}

func placeOf(location string) place {
	scheme, rest, _ := strings.Cut(location, "://")
	p := place{scheme: cmp.Or(fileref.SchemeAliases[scheme], scheme)}
	authority, path, _ := strings.Cut(rest, "/")
	if container, host, ok := strings.Cut(authority, "@"); ok {
		p.host, rest = host, container+"/"+path
	}
	p.name = p.scheme + "://" + rest
	return p
}

func (p place) account() string {
	account, _, _ := strings.Cut(p.host, ".")
	return account
}

// credentials returns all that the catalog vends for the table's kind of store. Those of the configuration come last and fit every object.
func (r *result) credentials() (all []*catalogcreds.Credentials) {
	for _, g := range append(slices.Clone(r.Grants), grant{Config: r.Config}) {
		at, p := placeOf(cmp.Or(g.Prefix, r.root.scheme)), g.Config
		c, expires := &catalogcreds.Credentials{Prefix: at.name}, ""
		switch at.scheme {
		case "s3":
			c.KeyID, c.Secret = p["s3.access-key-id"], p["s3.secret-access-key"]
			c.Token, expires = p["s3.session-token"], p["s3.session-token-expires-at-ms"]
		case "gs":
			c.Token, expires = p["gcs.oauth2.token"], p["gcs.oauth2.token-expires-at"]
		case "az":
			ofAccount := func(name string) string {
				return cmp.Or(p[name+"."+r.root.host], p[name+"."+r.root.account()], p[name])
			}
			c.Token, expires = strings.TrimPrefix(ofAccount("adls.sas-token"), "?"), ofAccount("adls.sas-token-expires-at-ms")
		}
		if millis, err := strconv.ParseInt(expires, 10, 64); err == nil && millis > 0 {
			c.Expires = time.UnixMilli(millis)
		}
		if at.scheme == r.root.scheme && c.Secret+c.Token != "" {
			all = append(all, c)
		}
	}
	return all
}

// settings returns the table's configuration, with that of the most specific grant for its metadata.
func (r *result) settings() properties {
	var best grant
	for _, g := range r.Grants {
		if strings.HasPrefix(r.root.name+"/metadata/", placeOf(g.Prefix).name) && len(g.Prefix) > len(best.Prefix) {
			best = g
		}
	}
	return r.Config.with(best.Config)
}

// storeOptions returns Loaded.Options.
func (t *Table) storeOptions(r *result) (url.Values, error) {
	options := url.Values{}
	if t.wantsVending() && len(r.credentials()) > 0 {
		options.Set(catalogcreds.Option, t.key())
	}
	if !strings.Contains(r.root.scheme, "/") && r.root.scheme != "file" { // a path has no options
		options.Set(fileref.SingleWriter, t.options.Get(fileref.SingleWriter))
	}
	switch r.root.scheme {
	case "az":
		options.Set("account", r.root.account())
	case "s3":
		if err := t.addS3Options(options, r); err != nil {
			return nil, err
		}
	}
	for _, name := range []string{"account", "region"} { // they become part of a host's name
		if !word.MatchString(options.Get(name)) {
			return nil, fault.Permanentf("the store's %s is not a single word: correct it in the catalog", name)
		}
	}
	maps.DeleteFunc(options, func(_ string, values []string) bool { return values[0] == "" })
	return options, nil
}

func (t *Table) addS3Options(options url.Values, r *result) error {
	p, vends := r.settings(), options.Has(catalogcreds.Option)
	if !vends && t.wantsVending() && (r.Signing != nil || strings.EqualFold(p["s3.remote-signing-enabled"], "true")) {
		return fault.Permanentf("it demands remote signing, which Fletch does not support: let it vend credentials, or %s", catalogcreds.OwnAdvice)
	}
	options.Set("region", cmp.Or(p["s3.region"], p["client.region"], t.options.Get("region")))
	if byPath, err := strconv.ParseBool(p["s3.path-style-access"]); err == nil {
		options.Set("path_style", strconv.FormatBool(byPath))
	}
	// A store sees the key ID and the session token. So a catalog may choose the endpoint only for credentials of its own.
	switch endpoint := strings.TrimRight(p["s3.endpoint"], "/"); {
	case endpoint == "" || t.options.Has("s3_endpoint"):
		options.Set("endpoint", t.options.Get("s3_endpoint"))
	case origin(endpoint) == "" || len(endpoint) > maxEndpointBytes:
		return fault.Permanentf("its s3.endpoint is not the URL of a store: add s3_endpoint=URL to the catalog's URL")
	case vends:
		options.Set("endpoint", endpoint)
		return t.checkEncrypted(endpoint)
	case os.Getenv("AWS_ENDPOINT_URL_S3")+os.Getenv("AWS_ENDPOINT_URL") == "":
		return fault.Permanentf("it names the store %s, but no credentials for it: to use your own there, add s3_endpoint=%[1]s to the catalog's URL", endpoint)
	}
	return nil
}
