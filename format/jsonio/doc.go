// Package jsonio reads and writes JSON Lines: one record on each line. It also reads arrays of records, and objects that
// span or share lines.
//
// A record of a scalar type is a bare value. Any other record is an object of its columns: "key" and "value" for a KV,
// the fields' names for a struct. Read returns what Write wrote as the same type. The values are
//
//	bool              true, false
//	numbers, decimals JSON's own, with all digits; also read: numbers in quotes, and 30.0 or 3e1 for an integer
//	strings           strings; also read: the JSON of any other value, so a field of changing shape can be a string
//	bytes             base64
//	time.Time         RFC 3339 in UTC, with as many digits of the second as necessary; also read: what csvio reads without TimeLayout
//	time.Duration     a number of nanoseconds; also read: 1h15m30.5s
//	structs           objects
//	slices, arrays    arrays; also read: an object, for a slice of KV
//	engine.Date       "2026-05-01"
//	maps              objects in the order of their names; arrays of {"key", "value"} if the keys are not strings, integers or text
//	any               any value; numbers are read as json.Number, so they keep their digits
//	no value, nil     null; also read: a field that is missing, and for numbers, bools, times and the like an empty string
//
// # Tags and methods
//
// A type with a json tag or a JSON or text method is written and read as encoding/json does it, with everything in it: names, "-",
// omitempty, omitzero, string and embedded structs. A member that is missing or null leaves the zero value. A field with a fletch tag
// ignores its json tag.
//
// Any other struct uses its Go names, even if the types of its fields have tags. An embedded struct is then a member
// named after its type.
//
// sink.By takes a field's Go name, and then writes its value as in CSV (State=2), or its json name, which writes the
// natural form (state=paid). If a name is both, the json name counts. A record with its own JSON method keeps the
// partition columns in the file, and the method receives the columns that only directory names have.
//
// # Differences from encoding/json
//
// The tag options embed and format are refused, and for reading also case:strict. Times are converted to UTC. A
// registered codec overrides a type's methods. In writing:
//
//   - <, > and & are not escaped.
//   - A type defined from time.Time without methods is a time, not {}.
//   - Methods with pointer receivers are always used, even for map values.
//   - A struct uses the methods of an embedded field only if that is its sole field and not a pointer. Otherwise the
//     embedded value is a member named after its type.
//   - An unexported field needs the tag fletch:"-".
//   - An empty json.RawMessage is null. A type with unexported fields and only binary methods is base64.
//
// In reading:
//
//   - The further forms above are accepted, but an UnmarshalJSON method receives only valid JSON. A json.Number may
//     have quotes.
//   - These are errors instead of zeros: null for a record that is a struct or a pointer to one, null for an element
//     that can't hold it, and an array whose length differs from that of its Go array.
//   - A []byte must be base64, not an array of numbers or a hexadecimal digest.
//   - The last of duplicate members wins, even if it is null. Objects are not merged.
//   - An exact name always beats one in another case. Names are compared in lower case, so ſ is not s.
//   - With the option string, "null" is not null.
//
// # Files that were written without tags
//
// A record is also read in its untagged form, which ignores json tags and methods. If the tag's name is missing, the
// field's exact Go name is used, and a value may have the form that its structure gives it, such as a number for an
// enum. That form is tried first under the Go name of a renamed field, never under the tag's name, and otherwise after
// the method. A value that the method rejects is accepted only if the method accepts its tagged form, or expects
// another kind of JSON. Fields tagged json:"-" are never read.
//
// A few cases are ambiguous. Read such files into a struct without json tags or methods. The tagged form is assumed if:
//
//   - a field is not renamed, and its method gives the untagged value another meaning, such as cents as dollars
//   - every Go name in the object is also a json name, as when two fields swap names
//   - a string field with the option string is not renamed, and holds quoted text
//
// The untagged form is assumed if:
//
//   - a json.RawMessage field is not renamed, and holds the base64 of valid JSON
//   - another program's file uses a renamed field's exact Go name, with a value that fits
//
// # Writing
//
// JSON text is UTF-8, so a record with other bytes in a string fails. A []byte keeps them. A float that is NaN or infinite fails
// the job.
//
// # Reading
//
// A field of T has the name in its tag `fletch:"name"` or `json:"name"`, or else its own. If no name in an object matches exactly,
// one that differs only in case is used. Names that T does not have are skipped. If an object has a name twice, the last one wins.
// A field that a record lacks may be in the names of the file's directories: year=2026/month=01. Otherwise, in a struct without
// json tags, a field that is missing or null is an error, unless it is an Optional or can be nil. If no record of the input has a
// field, and some have a member that no field reads, the job fails, unless the field is an Optional, can be nil, or has
// omitempty or omitzero in its tag.
//
// A record fails if a string that is read is not UTF-8, or has half a surrogate pair: see source.Encoding. A
// json.RawMessage keeps them. Commas after the last element, control characters in strings, and the floats NaN, Infinity and
// -Infinity are accepted.
//
// Empty lines are ignored. Objects may span several lines, or share a line, anywhere in a file. Large files are cut into ranges
// that many tasks read. A file that begins with a [ holds arrays of records, unless the records may themselves be arrays, as slices,
// any and json.RawMessage may. One task streams all of it, as it does a file whose first line is not one whole object.
// RecordsAt reads an array within an object.
//
// A line that is not valid JSON is one record that can't be read. So is a broken object among others that span or share lines.
// If the text does not show where it ends, the job fails.
// A record that can't be read fails the job with the file, the line and the field, unless --max-failed-records quarantines it.
package jsonio
