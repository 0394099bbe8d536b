// Package storecreds keeps a job's credentials for an object store apart from those of the process that starts it. Both are variables, and
// the stores' libraries would combine them: they would send the job's key with the worker's session token, or prefer the worker's key to the
// job's profile. Package storage's comment has the rules.
package storecreds

import (
	"os"
	"slices"
	"strings"
)

// Inherited returns what a job inherits from an environment. Its own variables are to be appended to the result. All are NAME=value.
//
// If the job has credentials for a store, the result has none for that store. It also hides the files and metadata services that the store's
// library would use instead of the job's.
func Inherited(environment, job []string) []string {
	m := &merge{inherited: slices.Clone(environment), theirs: ByName(environment), own: ByName(job)}
	m.aws()
	m.google()
	m.azure()
	return m.inherited
}

// merge is an environment that is about to get a job's variables.
type merge struct {
	inherited   []string
	theirs, own map[string]string
}

// ByName returns the values of variables of the form NAME=value. The last value of a name counts.
func ByName(variables []string) map[string]string {
	values := make(map[string]string, len(variables))
	for _, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		values[name] = value
	}
	return values
}

// has reports whether the job has a value for one of the names.
func (m *merge) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return m.own[name] != "" })
}

// changes is like has, but ignores the values that the job would inherit anyway, as with fletch run --env NAME.
func (m *merge) changes(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return m.own[name] != "" && m.own[name] != m.theirs[name] })
}

// drop removes inherited variables. A name that ends in an underscore stands for all that begin with it.
func (m *merge) drop(names ...string) {
	m.inherited = slices.DeleteFunc(m.inherited, func(variable string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			return strings.HasPrefix(variable, name+"=") || strings.HasSuffix(name, "_") && strings.HasPrefix(variable, name)
		})
	})
}

func (m *merge) set(name, value string) {
	m.drop(name)
	m.inherited = append(m.inherited, name+"="+value)
}

func (m *merge) aws() {
	var (
		keyID     = []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"}
		secret    = []string{"AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"}
		keys      = slices.Concat(keyID, secret, []string{"AWS_SESSION_TOKEN"})
		profile   = []string{"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}
		files     = []string{"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE"}
		container = []string{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"}
		sources   = slices.Concat(keys, files, container, []string{webToken})
	)
	if !m.changes(slices.Concat(sources, profile)...) {
		// A request to S3 has only a signature, but one to STS has the token itself.
		if m.theirs[webToken] != "" && (m.changes("AWS_ENDPOINT_URL_STS") || m.changes("AWS_ENDPOINT_URL") && m.theirs["AWS_ENDPOINT_URL_STS"] == "") {
			m.drop(webToken, "AWS_ROLE_")
			m.set("AWS_EC2_METADATA_DISABLED", "true")
		}
		return
	}
	m.drop(slices.Concat(keys, profile, []string{webToken, "AWS_ROLE_", "AWS_SECURITY_TOKEN", "AWS_CREDENTIAL_", "AWS_ACCOUNT_ID"})...)
	if !m.changes(sources...) { // the job names a profile of the machine, which may be based on the role of the container or the machine
		return
	}
	m.drop("AWS_CONTAINER_")
	if m.has(keyID...) && m.has(secret...) || m.has(webToken) { // these take precedence over the files, which may also have settings
		return
	}
	for _, name := range files {
		m.set(name, os.DevNull)
	}
	m.set("AWS_EC2_METADATA_DISABLED", "true")
}

const webToken = "AWS_WEB_IDENTITY_TOKEN_FILE" //nolint:gosec // a name, not a credential

func (m *merge) google() {
	sources := []string{"GOOGLE_APPLICATION_CREDENTIALS", "CLOUDSDK_CONFIG"}
	if !m.changes(sources...) {
		return
	}
	m.drop(append(sources, "CLOUDSDK_AUTH_", "CLOUDSDK_CORE_ACCOUNT", "GOOGLE_CREDENTIALS", "GOOGLE_OAUTH_ACCESS_TOKEN",
		"GOOGLE_IMPERSONATE_SERVICE_ACCOUNT", "GOOGLE_CLOUD_QUOTA_PROJECT")...)
	if !m.has("GOOGLE_APPLICATION_CREDENTIALS") { // the directory may have no login
		m.set("NO_GCE_CHECK", "true")
	}
}

// Variables of Azure.
const (
	connection = "AZURE_STORAGE_CONNECTION_STRING"
	account    = "AZURE_STORAGE_ACCOUNT"
	accountKey = "AZURE_STORAGE_KEY"
	sas        = "AZURE_STORAGE_SAS_TOKEN"
	federated  = "AZURE_FEDERATED_TOKEN_FILE"
	chain      = "AZURE_TOKEN_CREDENTIALS" // selects the kinds of identities that are tried
)

func (m *merge) azure() {
	var (
		shared    = []string{connection, accountKey, sas}
		principal = []string{"AZURE_CLIENT_SECRET", "AZURE_CLIENT_CERTIFICATE_PATH", "AZURE_USERNAME", "AZURE_PASSWORD", federated}
		managed   = []string{"IDENTITY_ENDPOINT", "MSI_ENDPOINT"}
	)
	name, place := m.azureAccount()
	sameAccount := name == "" || !m.has(account) || m.own[account] == name
	if !sameAccount { // its key and its token are not for the job's account
		m.drop(shared...)
	}
	if !m.changes(slices.Concat(shared, principal, managed)...) {
		if m.changes("AZURE_AUTHORITY_HOST") { // it would get the secret
			m.drop(principal...)
		}
		return
	}
	m.drop(slices.Concat(shared, principal, []string{"AZURE_CLIENT_", "IDENTITY_", "MSI_"})...)
	switch {
	case m.has(federated):
		m.set(chain, "WorkloadIdentityCredential")
	case m.has(managed...):
		m.set(chain, "ManagedIdentityCredential")
	default:
		m.set(chain, "EnvironmentCredential")
	}
	if place == "" || !sameAccount || m.has(connection) {
		return
	}
	// The inherited connection string also says where the account is.
	switch {
	case m.has(accountKey):
		m.set(connection, place+"AccountKey="+m.own[accountKey])
	case m.has(sas):
		m.set(connection, place+"SharedAccessSignature="+m.own[sas])
	case name != "":
		m.set(account, name)
	}
}

// azureAccount returns the name of the inherited account, and the fields of its connection string that are not credentials.
func (m *merge) azureAccount() (name, place string) {
	if m.theirs[connection] == "" {
		return m.theirs[account], ""
	}
	var kept strings.Builder
	host := ""
	for field := range strings.SplitSeq(m.theirs[connection], ";") {
		key, value, _ := strings.Cut(strings.TrimSpace(field), "=")
		switch key {
		case "AccountName":
			name = value
		case "BlobEndpoint":
			_, host, _ = strings.Cut(value, "://")
		case "EndpointSuffix", "DefaultEndpointsProtocol":
		default:
			continue
		}
		kept.WriteString(key + "=" + value + ";")
	}
	if name == "" {
		name, _, _ = strings.Cut(host, ".")
	}
	return name, kept.String()
}
