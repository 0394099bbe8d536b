package open

import (
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
)

// interfaces makes the linker include method tables in this program: one for each pair of a type and an interface here.
//
// To find out the type in an interface, code compares the address of such a table with that of the table that the
// compiler made for the pair. If the program has no table for a pair, the runtime creates one when it first converts
// such a value. If it does so before a plugin with a compiled table is opened, there are two tables, and a type switch
// in the plugin finds none of its cases (Go issue 80107, closed as unfortunate). After the plugin was opened there is
// no problem, because the runtime finds the plugin's table. So only the pairs matter that are converted during the
// initialisation of this program's packages. A test lists them.
var interfaces = []any{
	dataTypes,
	[]json.Unmarshaler{(*json.RawMessage)(nil)},
	[]fmt.Stringer{time.Duration(0)},
	[]io.ReadWriter{(*net.UnixConn)(nil)}, // an executor's connection
	[]io.WriterTo{(*strings.Reader)(nil)},
	[]fs.ReadDirFS{embed.FS{}},
	[]fs.ReadFileFS{embed.FS{}},
	[]syscall.Conn{(*net.UnixConn)(nil)},
}

var dataTypes = []arrow.DataType{
	(*arrow.NullType)(nil), (*arrow.BooleanType)(nil),
	(*arrow.Int8Type)(nil), (*arrow.Int16Type)(nil), (*arrow.Int32Type)(nil), (*arrow.Int64Type)(nil),
	(*arrow.Uint8Type)(nil), (*arrow.Uint16Type)(nil), (*arrow.Uint32Type)(nil), (*arrow.Uint64Type)(nil),
	(*arrow.Float16Type)(nil), (*arrow.Float32Type)(nil), (*arrow.Float64Type)(nil),
	(*arrow.StringType)(nil), (*arrow.LargeStringType)(nil), (*arrow.BinaryType)(nil), (*arrow.LargeBinaryType)(nil),
	(*arrow.FixedSizeBinaryType)(nil), (*arrow.Decimal128Type)(nil), (*arrow.Decimal256Type)(nil),
	(*arrow.Date32Type)(nil), (*arrow.Date64Type)(nil), (*arrow.Time32Type)(nil), (*arrow.Time64Type)(nil),
	(*arrow.TimestampType)(nil), (*arrow.DurationType)(nil),
	(*arrow.MonthIntervalType)(nil), (*arrow.DayTimeIntervalType)(nil), (*arrow.MonthDayNanoIntervalType)(nil),
	(*arrow.ListType)(nil), (*arrow.LargeListType)(nil), (*arrow.FixedSizeListType)(nil), (*arrow.StructType)(nil),
	(*arrow.MapType)(nil), (*arrow.DictionaryType)(nil), (*arrow.RunEndEncodedType)(nil),
	(*arrow.SparseUnionType)(nil), (*arrow.DenseUnionType)(nil),
}
