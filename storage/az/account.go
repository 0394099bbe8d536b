package az

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"fletch/fault"
)

// account is a storage account and its credentials: its key, a SAS token, or if it has neither, an identity that azidentity finds.
type account struct {
	name      string
	endpoint  string // the URL of its blob service
	key, sas  string
	vendedKey string // if set, a catalog's SAS tokens replace all other credentials
}

const development = "UseDevelopmentStorage=true"

// emulator is the connection string that UseDevelopmentStorage=true stands for. Every emulator has this account and its key.
const emulator = "AccountName=devstoreaccount1;BlobEndpoint=http://127.0.0.1:10000/devstoreaccount1;" +
	"AccountKey=Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="

// accountOf returns the account that a name's options choose, or else that of the environment.
func accountOf(options url.Values) (account, error) {
	known, err := fromEnvironment()
	if err != nil {
		return account{}, err
	}
	a := known
	if name := options.Get("account"); name != "" {
		if known.name != "" && known.name != name {
			a = account{} // credentials are valid for one account only
		}
		a.name = name
	}
	endpoint := strings.TrimSuffix(options.Get("endpoint"), "/")
	switch u, err := url.Parse(endpoint); {
	case endpoint == "":
	case err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Scheme != "https" && u.Scheme != "http":
		return account{}, fault.Permanentf("the option endpoint is the URL of an account's blob service, such as http://127.0.0.1:10000/devstoreaccount1")
	case a.key == "" && endpoint != a.endpoint && !isAzure(u):
		// Whoever names the endpoint could otherwise take the token, and use it for all that this machine may do.
		return account{}, fault.Permanentf("tokens are sent only to Azure's own hosts: name the endpoint %s in AZURE_STORAGE_CONNECTION_STRING "+
			"(BlobEndpoint=...;SharedAccessSignature=...), or set AZURE_STORAGE_KEY", endpoint)
	default:
		a.endpoint = endpoint
		a.name = cmp.Or(a.name, firstLabel(u))
	}
	if a.name == "" {
		return account{}, fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("this machine does not know the storage account: "+
			"set AZURE_STORAGE_ACCOUNT, or name it at the end, as in az://container/dir?account=NAME")))
	}
	a.endpoint = cmp.Or(a.endpoint, "https://"+a.name+".blob.core.windows.net")
	return a, nil
}

// fromEnvironment returns the account that the variables of Azure's tools name. Fields that they lack are empty.
func fromEnvironment() (account, error) {
	text := os.Getenv("AZURE_STORAGE_CONNECTION_STRING")
	if text == "" {
		return account{
			name: os.Getenv("AZURE_STORAGE_ACCOUNT"), key: os.Getenv("AZURE_STORAGE_KEY"),
			sas: strings.TrimPrefix(os.Getenv("AZURE_STORAGE_SAS_TOKEN"), "?"),
		}, nil
	}
	if strings.TrimSuffix(text, ";") == development {
		text = emulator
	}
	fields := map[string]string{}
	for field := range strings.SplitSeq(text, ";") {
		name, value, _ := strings.Cut(field, "=")
		fields[strings.TrimSpace(name)] = value
	}
	a := account{
		name: fields["AccountName"], endpoint: strings.TrimSuffix(fields["BlobEndpoint"], "/"), key: fields["AccountKey"],
		sas: strings.TrimPrefix(fields["SharedAccessSignature"], "?"),
	}
	if suffix := fields["EndpointSuffix"]; a.endpoint == "" && a.name != "" && suffix != "" {
		a.endpoint = cmp.Or(fields["DefaultEndpointsProtocol"], "https") + "://" + a.name + ".blob." + suffix
	}
	if a.name == "" {
		if u, err := url.Parse(a.endpoint); err == nil {
			a.name = firstLabel(u)
		}
	}
	if a.name == "" || a.key == "" && a.sas == "" {
		return account{}, fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("AZURE_STORAGE_CONNECTION_STRING is not complete: "+
			"copy it from the page Access keys of the storage account, with AccountName and AccountKey")))
	}
	return a, nil
}

// firstLabel returns the account's name if a service has it in the name of its host.
func firstLabel(u *url.URL) string {
	name, _, _ := strings.Cut(u.Hostname(), ".")
	return name
}

// isAzure reports whether a URL leads to one of Azure's clouds.
func isAzure(u *url.URL) bool {
	domains := []string{".core.windows.net", ".storage.azure.net", ".core.usgovcloudapi.net", ".core.chinacloudapi.cn"}
	return u.Scheme == "https" && slices.ContainsFunc(domains, func(domain string) bool { return strings.HasSuffix(u.Hostname(), domain) })
}

// open returns a client for one of the account's containers.
func (a account) open(name string, options *container.ClientOptions) (*container.Client, error) {
	address := a.endpoint + "/" + url.PathEscape(name)
	switch {
	case a.vendedKey != "":
		options.PerCallPolicies = append(options.PerCallPolicies, vendedSAS{})
		return container.NewClientWithNoCredential(address, options)
	case a.key != "":
		if _, err := base64.StdEncoding.DecodeString(a.key); err != nil {
			return nil, fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("the key of the storage account %s is damaged: "+
				"copy it again from the account's page Access keys into AZURE_STORAGE_KEY", a.name)))
		}
		key, err := container.NewSharedKeyCredential(a.name, a.key)
		if err != nil {
			return nil, err
		}
		return container.NewClientWithSharedKeyCredential(address, key, options)
	case a.sas != "":
		return container.NewClientWithNoCredential(address+"?"+a.sas, options)
	}
	identity, err := azidentity.NewDefaultAzureCredential(&azidentity.DefaultAzureCredentialOptions{
		Transport: options.Transport, // with the usual retries
	})
	if err != nil {
		return nil, err
	}
	return container.NewClient(address, identity, options)
}
