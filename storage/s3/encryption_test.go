package s3

import (
	"net/http"
	"net/url"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
)

func TestEncryption(t *testing.T) {
	for options, want := range map[string]string{
		"":                               " ",
		"&encryption=s3":                 "AES256 ",
		"&encryption=kms&kms_key=":       "aws:kms ",
		"&kms_key=arn:aws:kms:key/1":     "aws:kms arn:aws:kms:key/1",
		"&encryption=dsse-kms&kms_key=1": "aws:kms:dsse 1",
	} {
		policy := refusing(403, "AccessDenied", func(r *http.Request) bool {
			const header = "X-Amz-Server-Side-Encryption"
			got, q := r.Header.Get(header)+" "+r.Header.Get(header+"-Aws-Kms-Key-Id"), r.URL.Query()
			if r.Method == http.MethodPut && !q.Has("uploadId") || r.Method == http.MethodPost && q.Has("uploads") {
				return got != want
			}
			return got != " "
		})
		roundTrip(t, "s3://b/out?endpoint="+serveMock(t, "b", policy)+options, uploadBytes)
	}
}

func TestWrongEncryption(t *testing.T) {
	_, err := encryptionOf(url.Values{"encryption": {"aes"}})
	faulttest.Want(t, err, fault.Permanent, "give s3, kms or dsse-kms")
	_, err = encryptionOf(url.Values{"encryption": {"s3"}, "kms_key": {"1"}})
	faulttest.Want(t, err, fault.Permanent, "leave out")
}
