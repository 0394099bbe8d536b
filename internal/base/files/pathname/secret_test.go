package pathname

import "testing"

func TestNamesWithoutSecrets(t *testing.T) {
	for _, name := range []string{"data?sig=1", "s3://bucket/a?token=1", "s3://bucket/a?b", "s3://bucket/a?endpoint=http://host.invalid:1", "https://host.invalid/a@b?tokens=2&design=3", "https://host.invalid/sig=4", "file:///a@b", "file:///a?sig=1"} {
		if err := checkSecrets("input", name); err != nil {
			t.Error(err)
		}
	}
}
