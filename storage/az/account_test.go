package az

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
)

func TestAccount(t *testing.T) {
	azure := "https://%s.blob.core.windows.net"
	for _, c := range []struct {
		environment, options string // NAME=value, separated by spaces
		want                 account
		err                  string
	}{
		{"ACCOUNT=a KEY=k", "", account{"a", fmt.Sprintf(azure, "a"), "k", "", ""}, ""},
		{"ACCOUNT=a SAS_TOKEN=?sig=s", "account=a", account{"a", fmt.Sprintf(azure, "a"), "", "sig=s", ""}, ""},
		{"ACCOUNT=a KEY=k", "account=b", account{"b", fmt.Sprintf(azure, "b"), "", "", ""}, ""}, // the key is that of a
		{"KEY=k", "account=b", account{"b", fmt.Sprintf(azure, "b"), "k", "", ""}, ""},
		{"ACCOUNT=a KEY=k", "endpoint=http://127.0.0.1:1/a/", account{"a", "http://127.0.0.1:1/a", "k", "", ""}, ""},
		{"CONNECTION_STRING=DefaultEndpointsProtocol=https;AccountName=c;AccountKey=k==;EndpointSuffix=core.chinacloudapi.cn", "",
			account{"c", "https://c.blob.core.chinacloudapi.cn", "k==", "", ""}, ""},
		{"CONNECTION_STRING=BlobEndpoint=https://d.blob.core.windows.net/;SharedAccessSignature=sig=s", "", account{"d", fmt.Sprintf(azure, "d"), "", "sig=s", ""}, ""},
		{"CONNECTION_STRING=UseDevelopmentStorage=true", "", account{"devstoreaccount1", "http://127.0.0.1:10000/devstoreaccount1", emulator[len(emulator)-88:], "", ""}, ""},
		{"", "endpoint=https://e.blob.core.windows.net", account{"e", fmt.Sprintf(azure, "e"), "", "", ""}, ""},
		{"", "", account{}, "set AZURE_STORAGE_ACCOUNT"},
		{"CONNECTION_STRING=AccountName=c", "", account{}, "is not complete"},
		{"ACCOUNT=a SAS_TOKEN=sig=s", "endpoint=https://example.com", account{}, "tokens are sent only to Azure's own hosts"},
		{"ACCOUNT=a KEY=k", "endpoint=example.com", account{}, "the option endpoint is the URL"},
	} {
		t.Run(c.environment+"?"+c.options, func(t *testing.T) {
			noEnvironment(t)
			for variable := range strings.FieldsSeq(c.environment) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv("AZURE_STORAGE_"+name, value)
			}
			options, err := url.ParseQuery(c.options)
			if err != nil {
				t.Fatal(err)
			}
			a, err := accountOf(options)
			if c.err == "" && (err != nil || a != c.want) || c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)) {
				t.Errorf("%+v, %v\nwant %+v, %s", a, err, c.want, c.err)
			}
		})
	}
	if _, err := newClient(account{name: "a", endpoint: "https://a.example", key: "not base64!"}, "box", nil); err == nil || strings.Contains(err.Error(), "not base64!") {
		t.Errorf("a damaged key: %v", err)
	}
}
