// Package kube patches objects in the Kubernetes namespace of this process's pod. That one request is all that Fletch needs of the API, so it
// does not link the official client.
package kube

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// ErrNotFound means that an object does not exist.
var ErrNotFound = errors.New("not found")

// Config sets up a Client.
type Config struct {
	// Server is the HOST:PORT of the API server. Default: the one in the pod's environment.
	Server string
	// Account is the directory with the files of the service account. Default: where Kubernetes mounts them.
	Account string
}

// Client calls the API server as the pod's service account.
type Client struct {
	account string
	url     string // of the namespace
	client  *http.Client
}

// New reads the service account.
func New(config Config) (*Client, error) {
	config.Server = cmp.Or(config.Server, net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT")))
	config.Account = cmp.Or(config.Account, "/var/run/secrets/kubernetes.io/serviceaccount")
	namespace, errNamespace := os.ReadFile(filepath.Join(config.Account, "namespace"))
	authority, errAuthority := os.ReadFile(filepath.Join(config.Account, "ca.crt"))
	if err := cmp.Or(errNamespace, errAuthority); err != nil {
		return nil, fmt.Errorf("%w: run this in a pod that mounts its service account", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority) // without any, each request fails
	return &Client{
		account: config.Account, url: fmt.Sprintf("https://%s/api/v1/namespaces/%s/", config.Server, namespace),
		client: &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
	}, nil
}

// Patch applies a JSON merge patch to an object of a resource such as "pods". Errors leave out the server's answer, which may quote a secret.
func (c *Client) Patch(ctx context.Context, resource, name, patch string) error {
	token, err := os.ReadFile(filepath.Join(c.account, "token")) // the kubelet rotates it
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPatch, c.url+resource+"/"+url.PathEscape(name), strings.NewReader(patch))
	if err != nil {
		return err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + string(token)}, "Content-Type": {"application/merge-patch+json"}, "User-Agent": {"fletch"}}
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		_, err = io.Copy(io.Discard, response.Body) // so that the connection is reused
		return err
	case http.StatusNotFound:
		return fmt.Errorf("patch %s/%s: %w", resource, name, ErrNotFound)
	}
	return fmt.Errorf("patch %s/%s: %s", resource, name, response.Status)
}

// Close closes the connections. A later Patch opens a new one.
func (c *Client) Close() { c.client.CloseIdleConnections() }
