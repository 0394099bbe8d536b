package catalog

import (
	"net"
	"net/url"

	"fletch/storage/object/retry"
)

// checkEncrypted refuses URLs at which credentials would cross a network in clear text, unless the job allows that.
func (t *Table) checkEncrypted(addresses ...string) error {
	if t.options.Get("allow_http") == "true" {
		return nil
	}
	for _, address := range addresses {
		u, err := url.Parse(address)
		if err != nil {
			return err
		}
		isLoopback := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback() // no proxy gets these
		if u.Scheme != "https" && !isLoopback {
			return retry.Permanentf("credentials would go unencrypted to http://%s: use https://, "+
				"or add allow_http=true to the catalog's URL if you trust the network", u.Host)
		}
	}
	return nil
}
