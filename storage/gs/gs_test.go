package gs

import (
	"context"
	"net/url"
	"os"
	"testing"

	"go.uber.org/goleak"
)

// TestMain makes sure that no test finds credentials of this machine, or asks a metadata server for some.
func TestMain(m *testing.M) {
	for name, value := range map[string]string{"NO_GCE_CHECK": "true", "CLOUDSDK_CONFIG": "/nonexistent", "GOOGLE_APPLICATION_CREDENTIALS": "",
		"GOOGLE_CLOUD_QUOTA_PROJECT": "", "STORAGE_EMULATOR_HOST": ""} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	goleak.VerifyTestMain(m)
}

func TestOpen(t *testing.T) {
	for _, test := range []struct{ host, anonymous, endpoint, err string }{
		{"", "", defaultEndpoint, ""},
		{"", "true", defaultEndpoint, ""},
		{"localhost:9000", "", "http://localhost:9000", ""},
		{"https://localhost:9000/", "", "https://localhost:9000", ""},
		{"", "maybe", "", "anonymous=maybe: write anonymous=true, or leave it out"},
	} {
		t.Setenv("STORAGE_EMULATOR_HOST", test.host)
		c, err := open(context.Background(), "b", url.Values{"anonymous": {test.anonymous}})
		if test.err != "" {
			if err == nil || err.Error() != test.err {
				t.Errorf("%+v: %v", test, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		is := c.(*client)
		if wanted := test.host == "" && test.anonymous == ""; is.endpoint != test.endpoint || (is.credentials != nil) != wanted {
			t.Errorf("%+v: endpoint %s, credentials %v", test, is.endpoint, is.credentials != nil)
		}
	}
}
