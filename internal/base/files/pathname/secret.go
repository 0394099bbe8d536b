package pathname

import (
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/provider"
)

// checkSecrets rejects a URL that contains credentials. The error omits the secret.
func checkSecrets(what, name string) error {
	scheme := provider.SchemeOf(name)
	if scheme == "" {
		return nil
	}
	address, query, _ := strings.Cut(name, "?")
	host, path, _ := strings.Cut(address[len(scheme)+len("://"):], "/")
	if i := strings.LastIndexByte(host, '@'); i >= 0 {
		if provider.OtherNames[scheme] == provider.AzureForm && strings.HasSuffix(host, ".core.windows.net") { // Hadoop's container@account
			return fault.Permanentf("%s %s://...%s/%s: Fletch does not know this form: write %s", what, scheme, host[i:], path, provider.AzureForm)
		}
		return fault.Permanentf("%s %s://%s/%s: the name contains a user or a password, and names are stored with the job and shown to others: download the file first, "+
			"or copy it to an object store, whose credentials come from the environment", what, scheme, host[i+1:], path)
	}
	if scheme == "file" {
		return nil
	}
	if scheme != "https" && scheme != "http" {
		return checkOptions(what, name)
	}
	for _, parameter := range strings.FieldsFunc(query, func(c rune) bool { return strings.ContainsRune("&;#", c) }) {
		if parameter, _, _ = strings.Cut(parameter, "="); isSecret(parameter) {
			return fault.Permanentf("%s %s: the parameter %s grants access to everyone who sees it, and names are stored with the job and shown to others: "+
				"download the file first, or name it as s3://, gs:// or az://, whose credentials come from the environment", what, address, parameter)
		}
	}
	return nil
}

// checkOptions refuses secrets in what may be the options after an object's name. A question mark may also belong to the name, so only unambiguous
// secrets are rejected.
func checkOptions(what, name string) error {
	object, options, ok := strings.CutLast(name, "?")
	if !ok {
		return nil
	}
	for option := range strings.SplitSeq(options, "&") {
		option, value, _ := strings.Cut(strings.ToLower(option), "=")
		if option == "endpoint" && (strings.Contains(value, "@") || strings.Contains(value, "%40")) {
			return fault.Permanentf("%s %s: the endpoint contains a user or a password, and names are stored with the job and shown to others: give it without, "+
				"and put the credentials where the store's own tools find them", what, object)
		}
		if option == "sig" || strings.HasSuffix(option, "-signature") {
			return fault.Permanentf("%s %s: the parameter %s grants access to everyone who sees it, and names are stored with the job and shown to others: "+
				"leave out everything from the question mark on, and put the credentials where the store's own tools find them", what, object, option)
		}
	}
	return nil
}

// isSecret reports whether a parameter of a URL is a signature, as in presigned URLs, or a password or similar.
func isSecret(parameter string) bool {
	parameter = strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(parameter))
	ends := []string{"signature", "token", "secret", "password", "apikey"}
	return parameter == "sig" || slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(parameter, end) })
}
