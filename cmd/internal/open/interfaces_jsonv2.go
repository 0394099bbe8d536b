//go:build goexperiment.jsonv2 || go1.28

package open

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
)

// A job's program is built with its GOEXPERIMENT, which may lack this package.
func init() {
	interfaces = append(interfaces, []jsonv2.MarshalerTo{(*json.Number)(nil)})
}
