package catalog

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/internal/base/auth/catalogcreds"
	"fletch/internal/base/diag/faulttest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	secret = "Lm3dK8sy5Ta1"
	inS3   = `"metadata": {"location": "s3://b/t"}`
	keys   = `"s3.access-key-id": "id", "s3.secret-access-key": "` + secret + `"`
)

// routes are the handlers of a catalog, by the last element of their paths.
type routes map[string]http.HandlerFunc

// answer returns a handler. HOST in the body stands for the server.
func answer(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", "/redirected")
		w.WriteHeader(status)
		io.WriteString(w, strings.ReplaceAll(body, "HOST", r.Host))
	}
}

// serve starts a catalog, and sets the environment to variables. Routes that are not given succeed. requests returns a line for each so far.
func serve(t *testing.T, given routes, variables ...string) (address string, requests func() []string) {
	for _, v := range append([]string{"ICEBERG_TOKEN", "ICEBERG_CREDENTIAL", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"}, variables...) {
		if name, value, _ := strings.Cut(v, "="); name != "" {
			t.Setenv(name, value)
		}
	}
	var (
		mu    sync.Mutex
		lines []string
	)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(r.RequestURI, r.Header.Get("Authorization"), r.Header.Get("X-Iceberg-Access-Delegation"), string(body))), " "))
		n := len(lines)
		mu.Unlock()
		last := r.URL.Path[strings.LastIndexByte(r.URL.Path, '/')+1:]
		if handle := given[last]; handle != nil {
			handle(w, r)
			return
		}
		usual := map[string]string{"config": `{"defaults": {}}`, "tokens": fmt.Sprintf(`{"access_token": "token%d"}`, n)}
		io.WriteString(w, cmp.Or(usual[last], `{"metadata-location": "s3://b/t/1.json", `+inS3+`}`))
	}))
	t.Cleanup(server.Close)
	t.Cleanup(sessions.Clear) // a later server may get the same port
	return server.URL, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(lines)
	}
}

func parsed(t testing.TB, address, name string) *Table {
	t.Helper()
	table, err := Parse(address, name)
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func wantRefusal(t *testing.T, err error, want string) {
	t.Helper()
	faulttest.Want(t, err, fault.Permanent, want)
	if strings.Contains(fmt.Sprint(err), secret) {
		t.Errorf("the error has the secret: %v", err)
	}
}

func TestName(t *testing.T) {
	keys := map[string]bool{}
	for address, want := range map[string]string{
		"https://c/api/":                "https://c/api/sales.orders",
		"https://c/api?env=b&scope=all": "https://c/api/sales.orders",
		"https://c?warehouse=api":       "https://c/v1/api/sales.orders",
		"https://c?warehouse=s3://b/*":  "https://c/v1/s3%3A%2F%2Fb%2F%2A/sales.orders",
	} {
		table := parsed(t, address, "sales.orders")
		if table.Name() != want || keys[table.key()] {
			t.Errorf("%s has the name %s, want %s; its key %s must not be in %v", address, table.Name(), want, table.key(), keys)
		}
		keys[table.key()] = true
	}
}

func TestParseRefuses(t *testing.T) {
	for address, want := range map[string]string{
		"c:8181":                      "name the catalog",
		"sqlite:///ice.db":            "only REST catalogs",
		"https://me:" + secret + "@c": "without a user",
		"https://c?token=" + secret:   "its options are warehouse, scope",
		"https://c?warehouse=":        "one value",
		"https://c?env=a&env=b":       "one value",
		"https://c?vending=no":        "true or false",
		"https://c?allow_http=1":      "true or false",
		"https://c?region=a/b":        "a single word",
		"https://c?oauth2_server=https://me:" + secret + "@d": "without credentials",
	} {
		_, err := Parse(address, "sales.orders")
		wantRefusal(t, err, want)
	}
	for _, name := range []string{"", "orders", "sales..orders", "s3://b/v1.json"} {
		_, err := Parse("https://c", name)
		wantRefusal(t, err, "as in sales.orders")
	}
}

func TestRequests(t *testing.T) {
	catalogcreds.SignV4 = func(r *http.Request, _ []byte, service, region string) error {
		r.Header.Set("Authorization", service+"/"+region)
		return nil
	}
	defer func() { catalogcreds.SignV4 = nil }()
	const route = "/v1/namespaces/eu%1Fsales/tables/a%20b%2Fc"
	for _, test := range []struct {
		options, variable, config string
		want                      []string
	}{
		{"", "", "", []string{"/v1/config vended-credentials", route + " vended-credentials"}},
		{"vending=false", "ICEBERG_TOKEN=abc\n", "", []string{"/v1/config Bearer abc", route + " Bearer abc"}},
		{"vending=false&env=lab", "ICEBERG_LAB_TOKEN=abc", "", []string{"/v1/config Bearer abc", route + " Bearer abc"}},
		{"vending=false&env=lab", "ICEBERG_TOKEN=abc", "", []string{"/v1/config", route}},
		{"vending=false&sigv4=glue&region=eu", "ICEBERG_CREDENTIAL=a:b", "", []string{"/v1/config glue/eu", route + " glue/eu"}},
		{"vending=false&oauth2_server=URL/idp/tokens", "ICEBERG_CREDENTIAL=a", "", []string{
			"/idp/tokens client_secret=a&grant_type=client_credentials&scope=catalog", "/v1/config Bearer token1", route + " Bearer token1"}},
		{"vending=false&scope=all&oauth2_server=URL/idp/tokens", "ICEBERG_CREDENTIAL=me:a:b", "", []string{
			"/idp/tokens client_id=me&client_secret=a%3Ab&grant_type=client_credentials&scope=all", "/v1/config Bearer token1", route + " Bearer token1"}},
		{"vending=false&warehouse=a:b", "", `{"defaults": {"prefix": "no"}, "overrides": {"prefix": "w/a%2Fb", "namespace-separator": "%2E", "uri": "http://HOST/new/"}}`,
			[]string{"/v1/config?warehouse=a%3Ab", "/new/v1/w/a%2Fb/namespaces/eu%2Esales/tables/a%20b%2Fc"}},
		{"vending=false", "", `{"defaults": {"prefix": "main|w", "uri": "http://HOST/no"}}`, []string{"/v1/config", "/v1/main%7Cw" + route[3:]}},
	} {
		t.Run(test.options, func(t *testing.T) {
			address, requests := serve(t, routes{"config": answer(200, cmp.Or(test.config, `{"overrides": {}}`))}, test.variable)
			got, err := parsed(t, address+"?"+strings.ReplaceAll(test.options, "URL", address), "eu.sales.a b/c").Load(t.Context())
			if err != nil || got.Location != "s3://b/t/1.json" || string(got.Metadata) != `{"location": "s3://b/t"}` {
				t.Errorf("loaded %s, %v", got, err)
			}
			if !slices.Equal(requests(), test.want) {
				t.Errorf("requests:\n%q, want\n%q", requests(), test.want)
			}
		})
	}
}

func TestLoadRefuses(t *testing.T) {
	const token, credential = "ICEBERG_TOKEN=" + secret, "ICEBERG_CREDENTIAL=me:" + secret
	other, reached := serve(t, nil)
	with := func(fields string) routes { return routes{"orders": answer(200, "{"+inS3+", "+fields+"}")} }
	for _, test := range []struct {
		want, variables, options string
		routes                   routes
	}{
		{"--secret-env", "", "", routes{"config": answer(401, "")}},
		{`("bad ***"): the token in ICEBERG_TOKEN`, token, "", routes{"config": answer(401, `{"error": {"message": "bad `+secret+`"}}`)}},
		{"has expired", token, "", routes{"orders": answer(419, "")}},
		{`("bad ***"): check ICEBERG_CREDENTIAL`, credential, "", routes{"tokens": answer(401, `{"error": "x", "error_description": "bad `+secret+`"}`)}},
		{"check the options scope", credential, "", routes{"config": answer(401, "")}},
		{"without a token", credential, "", routes{"tokens": answer(200, "{}")}},
		{"unset one", token + "," + credential, "", nil},
		{"without Bearer", "ICEBERG_TOKEN=Bearer " + secret, "", nil},
		{"fletch/storage/s3", "", "sigv4=glue", nil},
		{"ask for the right", token, "", routes{"orders": answer(403, "")}},
		{"check the names of the table", "", "", routes{"orders": answer(404, "")}},
		{"without /v1", "", "", routes{"config": answer(404, "<html>")}},
		{"not a catalog's configuration", "", "", routes{"config": answer(200, "{}")}},
		{"not a table's metadata", "", "", routes{"orders": answer(200, `{"metadata": null}`)}},
		{"more than 1 MiB", "", "", routes{"config": answer(200, strings.Repeat(" ", maxOtherBytes+1))}},
		{"expire old snapshots", "", "", routes{"orders": answer(200, strings.Repeat(" ", maxTableBytes+1))}},
		{"redirects are not followed", credential, "", routes{"tokens": answer(307, "")}},
		{"another server", token, "", routes{"config": answer(200, `{"overrides": {"uri": "`+other+`"}}`)}},
		{"server-side scan planning", "", "", routes{"config": answer(200, `{"overrides": {"scan-planning-mode": "server"}}`)}},
		{"remote signing", "", "", with(`"config": {"s3.remote-signing-enabled": "true"}`)},
		{"remote signing", "", "", with(`"remote-signing-config": {}`)},
		{"required-row-filter", "", "", with(`"read-restrictions": {"required-column-projections": [ ], "required-row-filter": false}`)},
		{"add s3_endpoint=http://s", "", "", with(`"config": {"s3.endpoint": "http://s"}`)},
		{"not the URL of a store", "", "", with(`"config": {"s3.endpoint": "http://me:` + secret + `@s", ` + keys + `}`)},
		{"region is not a single word", "", "", with(`"config": {"client.region": "a.b/"}`)},
	} {
		t.Run(test.want, func(t *testing.T) {
			address, _ := serve(t, test.routes, strings.Split(test.variables, ",")...)
			_, err := parsed(t, address+"?"+test.options, "sales.orders").Load(t.Context())
			wantRefusal(t, err, test.want)
		})
	}
	if len(reached()) > 0 {
		t.Errorf("another server got %q", reached())
	}
}

func TestRetriesWithTheSameToken(t *testing.T) {
	var failed atomic.Bool
	address, requests := serve(t, routes{"orders": func(w http.ResponseWriter, r *http.Request) {
		if !failed.Swap(true) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		io.WriteString(w, "{"+inS3+"}")
	}}, "ICEBERG_CREDENTIAL=a:b")
	_, err := parsed(t, address, "sales.orders").Load(t.Context())
	if got := requests(); err != nil || len(got) != 5 || !strings.Contains(got[4], "token1") {
		t.Errorf("%v after %q", err, got)
	}
}

var stores = []struct {
	name, options, variable, fields string
	want, object                    string
	credentials                     catalogcreds.Credentials
}{
	{name: "disk", fields: `"metadata": {"location": "/t"}, "config": {"client.region": "eu", ` + keys + `}`},
	{name: "own endpoint", variable: "AWS_ENDPOINT_URL=http://own", fields: inS3 + `, "config": {"s3.endpoint": "http://s"}`},
	{name: "no vending", options: "vending=false&s3_endpoint=http://own&region=eu", want: "endpoint=http%3A%2F%2Fown&region=eu",
		fields: inS3 + `, "remote-signing-config": {}, "config": {"s3.endpoint": "http://s", ` + keys + `}`},
	{name: "config", options: "allow_http=true", want: "endpoint=http%3A%2F%2Fs&path_style=false&vended=KEY", object: "s3://c/1",
		fields:      inS3 + `, "config": {"s3.endpoint": "http://s/", "s3.path-style-access": "false", "s3.remote-signing-enabled": "true", ` + keys + `}`,
		credentials: catalogcreds.Credentials{Prefix: "s3://", KeyID: "id", Secret: secret}},
	{name: "grant before config", want: "region=eu&vended=KEY", object: "s3://b/t/1",
		fields: inS3 + `, "config": {` + keys + `}, "storage-credentials": [{"prefix": "s3a", "config": {` + keys + `,
			"client.region": "eu", "s3.session-token": "t", "s3.session-token-expires-at-ms": "9000000000000"}}]`,
		credentials: catalogcreds.Credentials{Prefix: "s3://", KeyID: "id", Secret: secret, Token: "t", Expires: time.UnixMilli(9e12)}},
	{name: "Google", want: "vended=KEY", object: "gs://b/t/1",
		fields:      `"metadata": {"location": "gs://b/t"}, "config": {"gcs.oauth2.token": "t", "gcs.oauth2.token-expires-at": "9000000000000"}`,
		credentials: catalogcreds.Credentials{Prefix: "gs://", Token: "t", Expires: time.UnixMilli(9e12)}},
	{name: "Azure", want: "account=a&vended=KEY", object: "az://c/t/1",
		fields: `"metadata": {"location": "abfss://c@a.dfs.core.windows.net/t"}, "storage-credentials": [{"prefix": "abfss://c@a.dfs.core.windows.net/t",
			"config": {"adls.sas-token.a.dfs.core.windows.net": "?sig=t", "adls.sas-token-expires-at-ms.a": "9000000000000"}}]`,
		credentials: catalogcreds.Credentials{Prefix: "az://c/t", Token: "sig=t", Expires: time.UnixMilli(9e12)}},
}

func TestStores(t *testing.T) {
	for _, test := range stores {
		t.Run(test.name, func(t *testing.T) {
			address, requests := serve(t, routes{"orders": answer(200, "{"+test.fields+"}")}, test.variable)
			table := parsed(t, address+"?"+test.options, "sales.orders")
			if got, err := table.Load(t.Context()); err != nil || strings.ReplaceAll(got.Options, table.key(), "KEY") != test.want {
				t.Fatalf("options %q, %v; want %q", got.Options, err, test.want)
			}
			if test.object == "" {
				return
			}
			for _, want := range []int{2, 4} { // first in the process that has loaded the table, then as in one that has only parsed its name
				var got catalogcreds.Credentials
				err := catalogcreds.Use(t.Context(), table.key(), test.object, func(ctx context.Context) error {
					got = *catalogcreds.In(ctx)
					return nil
				}, nil)
				if got != test.credentials || len(requests()) != want {
					t.Errorf("credentials %+v, %v after %q", got, err, requests())
				}
				parsed(t, address+"?"+test.options, "sales.orders")
			}
		})
	}
}

func FuzzAnswer(f *testing.F) {
	for _, test := range stores {
		f.Add("{" + test.fields + "}")
	}
	f.Add(`{"error": {"message": "no"}, "config": {"uri": "https://c:443/a", "prefix": "@d"}, ` + inS3 + "}")
	table := parsed(f, "https://c", "sales.orders")
	f.Fuzz(func(t *testing.T, body string) {
		messageOf(strings.NewReader(body))
		r, err := parseResult([]byte(body), nil)
		if err != nil {
			return
		}
		if options, _ := table.storeOptions(r); len(options.Encode()) > 4*maxEndpointBytes || options.Has("endpoint") && !options.Has(catalogcreds.Option) {
			t.Errorf("options %q", options)
		}
		if route, err := table.route(r.Config); err == nil {
			if request, err := http.NewRequest(http.MethodGet, route, nil); err == nil && !strings.EqualFold(request.URL.Hostname(), "c") {
				t.Errorf("a request goes to %s", route)
			}
		}
	})
}
