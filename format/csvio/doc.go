// Package csvio reads and writes comma-separated values as RFC 4180 defines them: a field that contains a delimiter, a
// quote or a line end is in quotes, and its own quotes are doubled.
//
// # Columns
//
// A record of a scalar type has the column "value". A KV has "key" and "value"; if one of the two is a struct, its fields
// become columns under their own names. A struct within a struct becomes columns named outer.inner. Two columns with the
// same name are an error. Read returns what Write wrote as the same type, except where two values have the same text:
//
//	no value          empty, like an empty string
//	bool              true, false; also read: t, f, yes, no, y, n, on, off, 1, 0, in upper or lower case
//	numbers           in decimal; floats in the shortest form that reads back the same, NaN, +Inf, -Inf; also read: 1,234.5, 12,34,567 and 1 234,
//	                  and 30.0 or 3e1 for an integer
//	decimals          with all their places, such as 12.50; also read: the forms above, if nothing has to be rounded
//	strings           as they are, in quotes where necessary
//	bytes             base64; a hexadecimal digest of 32 or more lower-case digits is an error
//	time.Time         RFC 3339 in UTC, with as many digits of the second as necessary; also read: a date, also as 2024/5/1 or 1 May 2024,
//	                  a space in place of the T, no seconds, zones such as +0200 and +02, and no zone, which means UTC;
//	                  20240501T100000Z, and the output of Time.String
//	engine.Date       2026-05-01; also read: the forms of a time.Time, if it is midnight in its own zone
//	time.Duration     as its String method writes it, such as 1h15m30.5s; also read: 1:15:30
//	slices, arrays    their JSON
//
// # Writing
//
// Every file begins with a header, even if it has no rows. Each row ends in a newline. WriteWith takes options for
// other dialects, and Read returns the records if it has the matching ones:
//
//	WriteDelimiter(c)      Delimiter(c)
//	WriteNoHeader()        NoHeader()
//	WriteNull(word)        Null(word), and EmptyStrings() to tell an empty string from no value
//	WriteByteOrderMark()   none
//
// Hadoop's default output is WriteDelimiter('\t') with WriteNoHeader(), except that Hadoop never quotes a field.
//
// # Reading
//
// The names in a file's header say which column is which. Spaces around a name are ignored. If no name matches exactly, one
// that differs only in case is used, and a tag such as "v,omitempty" also takes the column "v". Columns that T does not
// name are ignored, whatever they contain. The order of the columns may differ between files. A column that a file lacks may
// come from its directory names, as in year=2026/month=01.
//
// An empty field is an empty string, a nil slice, or an Optional without a value. An Optional struct has no value if all
// of its fields are empty. For any other type, an empty field is an error. Spaces around a value belong to it only if it
// is a string.
//
// Lines end in a newline, with or without a carriage return before it. The last line may lack its end. Bytes that are not
// UTF-8 stay as they are. An empty file has no records. If it is the only input, that is an error, unless NoHeader is set.
//
// # Files that differ from RFC 4180
//
// Unambiguous deviations from RFC 4180 are accepted:
//
//   - Empty lines, lines of spaces, and the repeated headers of several columns are ignored. If T has a field that
//     can't be empty, so are rows without any value.
//   - Rows may have more fields than the header if these are empty.
//   - In a field that does not begin with a quote, a quote is a plain character: 3" nail. Spaces may surround a field's
//     quotes.
//   - A quote in a quoted field may have a backslash before it instead of being doubled, if its record does not parse with
//     doubled quotes.
//   - If commas do not yield the columns of T, the delimiter is the one of ';', '\t' and '|' that does. A first line
//     such as sep=; also names it. Numbers may then have a decimal point or comma, so 1.250 is an error.
//
// Ambiguous input is an error that names the option to use: Delimiter, NoHeader, SkipLines for text above the header,
// Comment, Partial for files that lack a column and rows that lack fields, Escape for "C:\\a,b", NoQuotes, DecimalMark
// for 1,250, TimeLayout for 01/05/2024, Null for words such as NULL, and source.Encoding.
//
// In three cases the file looks right either way, so there is no error:
//
//   - With commas or the option Delimiter, a float of 1.250 is 1.25, unless DecimalMark says that it is 1250.
//   - The empty lines of a file with one column are ignored, unless EmptyLines makes them records.
//   - Quotes enclose fields. For files without quoting, use NoQuotes.
//
// Read asks for Escape if a quoted field has two backslashes, unless a "3\" nail" in the first 4 KiB proves Spark's
// escapes. It asks for NoQuotes or Escape('"') if quotes enclose lines that each have all fields; without tabs, that
// takes ten lines and three columns. It asks for neither in an output of Fletch. In a file without quotes, NoQuotes
// also saves reading up to --max-line beyond each range. Of the names of zones, only UTC, GMT and Z need no offset.
//
// A number drops the leading zeros of 01067, and a float rounds digits that it can't keep. ExactNumbers makes these errors.
//
// A record that can't be read fails the job with the file, the line and the column, unless --max-failed-records
// quarantines it. If a record's quoting is malformed, the record ends with its line. So each of its further lines that
// does not parse counts as another failed record. To find the line number, the file is read a second time.
//
// A large file is split into ranges. A range holds the records that begin in it. Where its first record begins depends on
// the text before the range, but usually only a little of that text has to be read.
package csvio
