package client

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"time"

	"fletch/internal/cluster/api"
)

// zone returns this process's time zone, as package time finds it, in the form of plan.Graph.Zone.
func zone() string {
	name, set := os.LookupEnv("TZ")
	if name = strings.TrimPrefix(name, ":"); !set {
		name = "/etc/localtime"
	}
	if !filepath.IsAbs(name) {
		if isZone(name) {
			return name
		}
		return "UTC"
	}
	target, _ := os.Readlink(name) //nolint:errcheck // it may be a copy
	if _, linked, _ := strings.Cut(target, "zoneinfo/"); isZone(linked) {
		return linked
	}
	rules, _ := os.ReadFile(name) //nolint:errcheck // package time then uses UTC too
	if _, err := time.LoadLocationFromTZData("Local", rules); err != nil {
		return "UTC"
	}
	return api.ZoneRules + base64.StdEncoding.EncodeToString(rules)
}

func isZone(name string) bool {
	_, err := time.LoadLocation(name)
	return err == nil && name != "" && name != "Local"
}
