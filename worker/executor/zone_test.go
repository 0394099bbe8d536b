package executor

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

func TestAdoptZone(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	// A TZif file with one zone, an hour east of UTC.
	rules := "TZif" + strings.Repeat("\x00", 35) + "\x01\x00\x00\x00\x04" + "\x00\x00\x0e\x10\x00\x00" + "CET\x00"
	err := adoptZone(api.ZoneRules + base64.StdEncoding.EncodeToString([]byte(rules)))
	if hour := time.Unix(0, 0).Hour(); hour != 1 || err != nil {
		t.Errorf("with a zone that has no name, 1970 begins at %d: %v", hour, err)
	}
	if err := adoptZone("Company/Office"); err == nil || !strings.Contains(err.Error(), "TZ=UTC") {
		t.Errorf("an unknown zone: %v", err)
	}
	if err := adoptZone("UTC"); err != nil || time.Unix(0, 0).Hour() != 0 {
		t.Errorf("after following the advice: %v", err)
	}
}
