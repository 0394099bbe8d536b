// Package batch converts between typed Go records and Arrow. A Codec turns records of one Go type into columns and back. A Keyer turns keys
// into bytes that compare as the keys do, hashes them, and puts the short ones into two machine words.
//
// Both are compiled once for each type. The work for a record is then a loop over one column with a fixed offset and stride, without
// reflection. The package knows nothing of jobs, files or tasks.
//
// # Types and their columns
//
//	bool, the sized ints, uints and floats   the Arrow type of that name; int and uint are 64 bits wide
//	Decimal[P]                               Decimal128 of 38 digits, with P's places as its scale
//	string, named strings                    String
//	[]byte                                   Binary; nil is null
//	time.Duration                            Duration in nanoseconds
//	time.Time                                Struct{sec: Timestamp in seconds UTC, nano: Int32}; in UTC, but see RowCodec.WithZones
//	Date                                     Date32
//	Optional[T]                              the column of T, null if the value is absent
//	[N]T                                     FixedSizeList; N is at least 1
//	[]T                                      List; nil is null
//	*T                                       the column of T; nil is null
//	map[K]V                                  List of "entries", which are Struct{key, value} in the order of the keys; nil is null
//	map[K]struct{}                           List of the keys, in their order
//	any                                      Binary, in a private encoding; nil is null
//	a type that encodes itself               Binary if it has binary methods, otherwise String
//	a type with a codec                      the column of the type that engine.RegisterCodec stores it as
//	a struct                                 Struct; at the top of a record, a column for each field
//
// A time has two columns because a single one can't hold every time.Time, not even the zero one: nanoseconds end in 2262, and microseconds
// are too coarse. A record that is not a struct has one column named "value".
//
// A Serializer turns a record into one string of bytes instead: see Serialized.
//
// # Ownership
//
// Strings that a Codec decodes are views of the record's buffers. These are on the Go heap and never reused, so user code may keep a string
// for as long as it likes. Slices, maps and the targets of pointers are copies, which user code may change.
package batch
