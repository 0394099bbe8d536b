package client

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"fletch/internal/cluster/api"
)

func TestZone(t *testing.T) {
	// A TZif file with one zone, an hour east of UTC.
	rules := "TZif" + strings.Repeat("\x00", 35) + "\x01\x00\x00\x00\x04" + "\x00\x00\x0e\x10\x00\x00" + "CET\x00"
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/copy", []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/usr/share/zoneinfo/Asia/Tokyo", dir+"/link"); err != nil {
		t.Fatal(err)
	}
	for variable, want := range map[string]string{
		"Asia/Tokyo": "Asia/Tokyo", ":Europe/Oslo": "Europe/Oslo", dir + "/link": "Asia/Tokyo",
		"": "UTC", "Nowhere": "UTC", dir + "/missing": "UTC",
		dir + "/copy": api.ZoneRules + base64.StdEncoding.EncodeToString([]byte(rules)),
	} {
		t.Setenv("TZ", variable)
		if got := zone(); got != want {
			t.Errorf("TZ=%s is %q, want %q", variable, got, want)
		}
	}
}
