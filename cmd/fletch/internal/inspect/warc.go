package inspect

import (
	"reflect"

	"fletch/format/warcio"
	"fletch/internal/probe"
)

// warcRecord returns the columns of warcio.Record.
func warcRecord() *probe.Column {
	types := map[reflect.Kind]probe.Type{reflect.String: probe.String, reflect.Int64: probe.Int, reflect.Struct: probe.Time}
	record := &probe.Column{Type: probe.Struct}
	for f := range reflect.TypeFor[warcio.Record]().Fields() {
		record.Inner = append(record.Inner, &probe.Column{Name: f.Tag.Get("fletch"), Type: types[f.Type.Kind()]})
	}
	return record
}
