package gocode

import (
	"encoding/json"
	"iter"
	"net/url"
	"regexp"
)

// Blob is a version of a file of about 100 kB.
type Blob struct {
	Name    string
	Version int64
	Content []byte
}

// Latest returns the highest version of a file.
func Latest(_ string, versions iter.Seq[Blob]) (latest Blob) {
	for b := range versions {
		if b.Version >= latest.Version {
			latest = b
		}
	}
	return latest
}

// Request is a line of a web server's log, in JSON.
type Request struct {
	URL, Agent string
	Status     int64
	Bytes      int64
}

// Traffic is the size of a request, or of all requests from one source.
type Traffic struct {
	Host, Campaign, Browser string
	Bytes                   int64
}

var browser = regexp.MustCompile(`(Firefox|Chrome|Safari)/\d+`)

// ParseRequest returns the source and the size of a request. A malformed line counts as an empty request.
func ParseRequest(line string) (t Traffic) {
	var r Request
	if json.Unmarshal([]byte(line), &r) != nil {
		return Traffic{}
	}
	if u, err := url.Parse(r.URL); err == nil {
		t.Host = u.Host
		t.Campaign = u.Query().Get("campaign")
	}
	if match := browser.FindStringSubmatch(r.Agent); match != nil {
		t.Browser = match[1]
	}
	t.Bytes = r.Bytes
	return t
}

// Reading is a measurement of a device. Value is invalid unless Status is "ok".
type Reading struct {
	Device, Status string
	Time, Value    int64
}

// IsValid reports whether a reading has a value.
func IsValid(r Reading) bool { return r.Status == "ok" }

// DeviceTotal is the sum of a device's valid readings.
type DeviceTotal struct {
	Device string
	Total  int64
}
