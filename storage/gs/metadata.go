package gs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"golang.org/x/oauth2"

	"fletch/internal/base/files/object/transport"
)

// metadataSource gets tokens for the service account of a machine in Google's cloud. Only such a machine answers.
type metadataSource struct {
	credentials *credentials
	found       bool // whether there was a token before: then a failure is transient
}

// noAccount means that there are no credentials anywhere.
type noAccount struct{ reason error }

func (e *noAccount) Error() string {
	return fmt.Sprintf("no credentials for Google Cloud: log in with gcloud auth application-default login, or let GOOGLE_APPLICATION_CREDENTIALS "+
		"name a file with a key. A bucket that is open to everybody needs none: write gs://bucket/dir?anonymous=true (%v)", e.reason)
}

// metadataTimeout is how long the metadata server may take to answer. If there is one, it is on the local link.
const metadataTimeout = 3 * time.Second

// Token implements oauth2.TokenSource. Google's libraries heed the same variables.
func (m *metadataSource) Token() (*oauth2.Token, error) {
	if os.Getenv("NO_GCE_CHECK") == "true" {
		return nil, &noAccount{fmt.Errorf("NO_GCE_CHECK forbids to look for the machine's service account")}
	}
	token, err := m.ask(cmp.Or(os.Getenv("GCE_METADATA_HOST"), "169.254.169.254"))
	if err != nil {
		m.credentials.transient = m.credentials.transient || m.found
		return nil, &noAccount{fmt.Errorf("this machine has no service account: %w", err)}
	}
	m.found = true
	return token, nil
}

func (m *metadataSource) ask(host string) (*oauth2.Token, error) {
	ctx, cancel := context.WithTimeout(context.Background(), metadataTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+"/computeMetadata/v1/instance/service-accounts/default/token", http.NoBody)
	if err != nil {
		return nil, err
	}
	r.Header.Set("Metadata-Flavor", "Google")
	// Bypass proxies, which can't reach this address.
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	m.credentials.transient = transport.IsTransientStatus(answer.StatusCode)
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Metadata-Flavor") != "Google" {
		return nil, fmt.Errorf("its metadata server answers %s", answer.Status)
	}
	token := new(oauth2.Token)
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxErrorBytes)).Decode(token); err != nil || token.AccessToken == "" {
		return nil, fmt.Errorf("its metadata server sends no token")
	}
	token.Expiry = time.Now().Add(time.Duration(token.ExpiresIn) * time.Second)
	return token, nil
}
