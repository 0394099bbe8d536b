package catalog

import (
	"net/url"
	"strings"

	"fletch/fault"
)

// addEncryption adds the store's options for the server-side encryption that the catalog asks for. It refuses a kind
// that the store's client lacks, because the files would be stored under another key.
func (r *result) addEncryption(options url.Values) error {
	p := r.settings()
	switch r.root.scheme {
	case "s3":
		return addS3Encryption(options, strings.ToLower(p["s3.sse.type"]), p["s3.sse.key"])
	case "gs":
		for _, name := range []string{"gcs.encryption-key", "gcs.kms-key-name"} {
			if p[name] != "" {
				return unsupportedEncryption(name)
			}
		}
	}
	return nil
}

func addS3Encryption(options url.Values, kind, key string) error {
	if kind == "" && strings.HasPrefix(key, "arn:") {
		kind = "kms"
	}
	switch kind {
	case "", "none":
	case "s3":
		options.Set("encryption", kind)
	case "kms", "dsse-kms":
		options.Set("encryption", kind)
		options.Set("kms_key", key)
	default: // with the type custom, the key is a secret
		return unsupportedEncryption("s3.sse.type=" + kind)
	}
	return nil
}

func unsupportedEncryption(setting string) error {
	return fault.Permanentf("it asks for encryption with %.40q, which Fletch can't write: "+
		"remove that setting, and give the bucket a default key instead", setting)
}
