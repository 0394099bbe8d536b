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
// Files that were written without regard to tags and methods are read too: a member may have the exact Go name of its
// field, and a value the form that its structure gives it.
//
// docs/reference/json.md lists all differences from encoding/json.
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
