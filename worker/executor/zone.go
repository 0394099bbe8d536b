package executor

import (
	"encoding/base64"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // for machines without zone files, such as many containers

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// adoptZone makes the time zone in which the job was submitted the local one of this process. It must be called before
// any code of the job runs.
func adoptZone(name string) error {
	if name == "" {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if encoded, ok := strings.CutPrefix(name, api.ZoneRules); ok {
		rules, _ := base64.StdEncoding.DecodeString(encoded) //nolint:errcheck // the next call refuses them
		zone, err = time.LoadLocationFromTZData("Local", rules)
	}
	if err != nil {
		return fault.OfMachine(fault.WithClass(fault.Permanent, fmt.Errorf("this worker lacks the time zone in which the "+
			"job was submitted (%w): install it, or submit with another one, such as TZ=UTC", err)))
	}
	time.Local = zone // other goroutines may read it now to print a time: it is one word, so they see the old or the new zone
	return nil
}
