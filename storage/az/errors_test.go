package az

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"fletch/fault"
	"fletch/internal/base/files/object"
)

// answers is a store whose answers a test makes up. Nothing leaves the process.
type answers func(*http.Request) (*http.Response, error)

func (a answers) RoundTrip(r *http.Request) (*http.Response, error) { return a(r) }

func answer(r *http.Request, status int, code string) *http.Response {
	return &http.Response{
		Status: fmt.Sprint(status, " ", http.StatusText(status)), StatusCode: status, Request: r,
		Header: http.Header{"X-Ms-Error-Code": {code}, "Date": {time.Now().UTC().Format(http.TimeFormat)}},
		Body:   io.NopCloser(strings.NewReader("<Error><Message>signed with " + secret + "</Message></Error>")),
	}
}

const secret = "c2VjcmV0" // base64, as keys are

// noEnvironment removes what the environment says about Azure, and switches off all lookups of an identity.
func noEnvironment(t *testing.T) {
	t.Helper()
	for _, name := range []string{"CONNECTION_STRING", "ACCOUNT", "KEY", "SAS_TOKEN"} {
		t.Setenv("AZURE_STORAGE_"+name, "")
	}
	for _, name := range []string{"AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET"} {
		t.Setenv(name, "")
	}
	t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential")
}

func TestErrors(t *testing.T) {
	noEnvironment(t)
	key, sas := account{key: secret}, account{sas: "sp=r&se=2999-01-01T00:00:00Z&sig=" + secret}
	expired, identity := account{sas: "sp=r&se=1999-01-02&sig=" + secret}, account{}
	refused := &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	for name, c := range map[string]struct {
		account account
		status  int
		code    string
		err     error
		class   fault.Class
		want    string
	}{
		"no container":        {key, 404, "ContainerNotFound", nil, fault.Permanent, "az storage container create --account-name acc --name box"},
		"wrong key":           {key, 403, "AuthenticationFailed", nil, fault.User, "AZURE_STORAGE_KEY"},
		"firewall":            {key, 403, "AuthorizationFailure", nil, fault.User, "its pages Configuration and Networking"},
		"no right of a SAS":   {sas, 403, "AuthorizationPermissionMismatch", nil, fault.User, "the permissions cw"},
		"expired SAS":         {expired, 403, "AuthenticationFailed", nil, fault.User, "expired on 1999-01-02"},
		"no role":             {identity, 403, "AuthorizationPermissionMismatch", nil, fault.User, "the role Storage Blob Data Contributor"},
		"another tenant":      {identity, 401, "InvalidAuthenticationInfo", nil, fault.User, "az login --tenant"},
		"archived":            {key, 409, "BlobArchived", nil, fault.Permanent, "access tier"},
		"busy":                {sas, 503, "ServerBusy", nil, fault.Retryable, "(tried for "},
		"another error":       {key, 400, "InvalidResourceName", nil, fault.Permanent, "400 Bad Request (InvalidResourceName)"},
		"unreachable":         {sas, 0, "", refused, fault.Retryable, "can't reach https://acc.example: dial tcp: connection refused (tried for "},
		"no such account":     {sas, 0, "", &net.DNSError{Name: "acc.example", IsNotFound: true}, fault.User, "there is no host acc.example"},
		"changed":             {key, 412, "ConditionNotMet", nil, fault.Retryable, object.ErrChanged.Error()},
		"changed, with a SAS": {sas, 403, "UnauthorizedBlobOverwrite", nil, fault.Retryable, object.ErrChanged.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.account.name, c.account.endpoint = "acc", "https://acc.example"
				web := &http.Client{Transport: answers(func(r *http.Request) (*http.Response, error) {
					if c.err != nil {
						return nil, c.err
					}
					return answer(r, c.status, c.code), nil
				})}
				store, err := newClient(c.account, "box", web)
				if err != nil {
					t.Fatal(err)
				}
				if c.account == (account{name: "acc", endpoint: "https://acc.example"}) { // as if azidentity had found one
					store.container, err = container.NewClientWithNoCredential("https://acc.example/box", &container.ClientOptions{Transport: web})
					if err != nil {
						t.Fatal(err)
					}
				}
				_, err = store.Put(t.Context(), "dir/x", []byte("text"), object.Condition{Absent: true})
				if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "write az://box/dir/x in the storage account acc") {
					t.Errorf("%v\nwant %q", err, c.want)
				}
				if fault.ClassOf(err) != c.class {
					t.Errorf("class %v, want %v", fault.ClassOf(err), c.class)
				}
				if strings.Contains(err.Error(), secret) {
					t.Errorf("the error has the secret: %v", err)
				}
			})
		})
	}
}

func TestClockIsOff(t *testing.T) {
	c := client{key: secret}
	text := c.refusal(toRead, "AuthenticationFailed", http.Header{"Date": {time.Now().Add(-2 * time.Hour).UTC().Format(http.TimeFormat)}})
	if text != "the clock of this machine is off by 2h0m0s: set it" {
		t.Error(text)
	}
}

// TestTransient lets a store fail for a minute.
func TestTransient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		store, err := newClient(account{name: "acc", endpoint: "https://acc.example", key: secret}, "box", &http.Client{Transport: answers(func(r *http.Request) (*http.Response, error) {
			if time.Since(begin) < time.Minute {
				return answer(r, 503, "ServerBusy"), nil
			}
			a := answer(r, 201, "")
			a.Header.Set("ETag", `"1"`)
			return a, nil
		})})
		if err != nil {
			t.Fatal(err)
		}
		if v, err := store.Put(t.Context(), "x", []byte("text"), object.Condition{}); err != nil || v != "1" {
			t.Errorf("version %q, %v", v, err)
		}
	})
}

func TestNoCredentials(t *testing.T) {
	noEnvironment(t)
	store, err := newClient(account{name: "acc", endpoint: "https://acc.example"}, "box", &http.Client{Transport: answers(func(r *http.Request) (*http.Response, error) {
		return nil, fmt.Errorf("unexpected request to %s", r.URL.Host)
	})})
	if err != nil {
		t.Fatal(err)
	}
	_, err = store.List(t.Context(), "", object.Cursor{})
	if err == nil || !strings.Contains(err.Error(), "no valid credentials for Azure: set AZURE_STORAGE_KEY") || !fault.IsOfMachine(err) || fault.ClassOf(err) != fault.User {
		t.Errorf("class %v: %v", fault.ClassOf(err), err)
	}
}
