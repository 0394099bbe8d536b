package provider

import (
	"regexp"
	"strings"
)

var schemeForm = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*$`)

// SchemeOf returns the URL scheme of name, or an empty string for a path.
func SchemeOf(name string) string {
	if scheme, _, ok := strings.Cut(name, "://"); ok && schemeForm.MatchString(scheme) {
		return scheme
	}
	return ""
}

// Packages names those of our packages whose import registers a scheme.
var Packages = map[string]string{
	"s3": "fletch/storage/s3", "gs": "fletch/storage/gs", "az": "fletch/storage/az", "https": "fletch/storage/https", "http": "fletch/storage/https",
}

// The forms of names in the stores, for messages.
const (
	s3Form    = "s3://bucket/dir"
	gsForm    = "gs://bucket/dir"
	AzureForm = "az://container/dir?account=NAME"
)

// OtherNames maps the schemes that Hadoop, Spark and others use, in lower case, to Fletch's form of the name.
var OtherNames = map[string]string{
	"s3": s3Form, "s3a": s3Form, "s3n": s3Form, "gs": gsForm, "gcs": gsForm,
	"az": AzureForm, "azure": AzureForm, "abfs": AzureForm, "abfss": AzureForm, "wasb": AzureForm, "wasbs": AzureForm,
}
