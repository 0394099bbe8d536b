package catalog

import (
	"net/http"
	"strings"
	"testing"
)

func TestCreateNamesALocationOnlyIfItMust(t *testing.T) {
	const located = `"location":"s3://b/sales/orders"`
	for _, test := range []struct {
		needed            bool
		properties, fails string
	}{
		{false, `{"location": "s3://b/sales"}`, ""},
		{true, `{"location": "s3://b/sales/"}`, ""},
		{true, `{"locationUri": "s3://b/sales"}`, ""},
		{true, `{}`, "give the namespace sales one"},
	} {
		given := routes{"sales": answer(200, `{"properties": `+test.properties+`}`)}
		address, requests := serve(t, given)
		sentLocation := func() bool { return strings.Contains(strings.Join(requests(), "\n"), located) }
		given["tables"] = func(w http.ResponseWriter, _ *http.Request) {
			if test.needed && !sentLocation() {
				w.WriteHeader(http.StatusBadRequest)
			}
		}
		err := parsed(t, address, "sales.orders").Create(t.Context(), NewTable{})
		if test.fails != "" {
			wantRefusal(t, err, test.fails)
		} else if err != nil || sentLocation() != test.needed {
			t.Errorf("%+v: %v after %q", test, err, requests())
		}
	}
}

func TestEncryptionConcernsOnlyWriters(t *testing.T) {
	for _, test := range []struct{ location, config, want, fails string }{
		{"s3", `"s3.sse.type": "none", "s3.sse.key": "arn:1"`, "", ""},
		{"s3", `"s3.sse.type": "s3"`, "encryption=s3", ""},
		{"s3", `"s3.sse.type": "KMS", "s3.sse.key": "alias/a"`, "encryption=kms&kms_key=alias%2Fa", ""},
		{"s3", `"s3.sse.key": "arn:1"`, "encryption=kms&kms_key=arn%3A1", ""},
		{"s3", `"s3.sse.type": "custom", "s3.sse.key": "` + secret + `"`, "", "s3.sse.type=custom"},
		{"gs", `"gcs.encryption-key": "` + secret + `"`, "", "gcs.encryption-key"},
		{"gs", `"s3.sse.type": "custom"`, "", ""},
	} {
		body := `{"metadata": {"location": "` + test.location + `://b/t"}, "config": {` + test.config + `}}`
		address, _ := serve(t, routes{"orders": answer(200, body)})
		table := parsed(t, address, "sales.orders")
		if got, err := table.Load(t.Context()); err != nil || got.Options != "" {
			t.Errorf("%s: a reader gets %q, %v", test.config, got.Options, err)
		}
		if got, err := table.LoadToWrite(t.Context()); test.fails != "" {
			wantRefusal(t, err, test.fails)
		} else if err != nil || got.Options != test.want {
			t.Errorf("%s: a writer gets %q, %v", test.config, got.Options, err)
		}
	}
}
