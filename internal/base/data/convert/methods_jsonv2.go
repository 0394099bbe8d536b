//go:build goexperiment.jsonv2 || go1.28

package convert

import (
	"encoding/json/v2"
	"reflect"
)

func init() {
	marshalerTo = reflect.TypeFor[json.MarshalerTo]()
	unmarshalerFrom = reflect.TypeFor[json.UnmarshalerFrom]()
}
