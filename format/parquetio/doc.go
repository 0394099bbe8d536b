// Package parquetio reads and writes Apache Parquet, the files that Spark, pandas, Polars, DuckDB and most databases exchange.
//
// # Types
//
// A field must represent its value exactly. Otherwise the record fails with an error that names a suitable type. These types hold all values:
//
//	BOOLEAN                       bool
//	INT(8) to INT(64)             int8 to int64, or a wider type; also a float that has as many digits: int32 fits into float64
//	UINT(8) to UINT(64)           uint8 to uint64, or a wider type
//	FLOAT16, FLOAT, DOUBLE        float32, float64, or a wider type
//	STRING, ENUM, JSON            string, []byte
//	BYTE_ARRAY, BSON              []byte; string if the column has no other meaning
//	FIXED_LEN_BYTE_ARRAY(N)       [N]byte, []byte
//	UUID                          string, [16]byte, []byte
//	DECIMAL                       engine.Decimal with as many places or more; string, with all digits
//	DATE                          engine.Date, time.Time
//	TIMESTAMP, INT96              time.Time in UTC; a timestamp without a zone counts as UTC
//	TIME                          time.Duration since midnight
//	LIST, repeated fields         []T; [N]T if each list has N elements
//	MAP                           map[K]V, []engine.KV[K, V]
//	group                         a struct
//	VARIANT                       any; string or json.RawMessage, with its JSON; a struct with its columns
//	a column that can be null     engine.Optional[T]; a slice is then nil
//
// A null is an error unless the field can represent it. The values decide, not the column's type, so the files of a directory may differ in
// it: any integer, float or decimal is read into any field that holds it, and a null of any type into any Optional. An engine.Date is also
// read from a timestamp at midnight in UTC, and from a STRING such as 2026-05-01. The columns of a file without rows do not matter.
//
// A plain INT64 is also read into a time.Duration, as nanoseconds, if the file has no Arrow schema. In the JSON of a
// VARIANT, shredded or not, members are sorted by name. Its dates, times, UUIDs, NaN and infinities become strings, and
// its binary values base64.
//
// A DECIMAL of 16 bytes that declares at most 38 digits is not checked against a field with the same places, so a value
// of 39 digits is read too.
//
// If the footer says that Spark or Hive wrote dates or timestamps in their legacy calendar, they are rebased as these
// programs do it. That changes dates before 15 October 1582, and timestamps with a zone before 1900. Timestamps are
// rebased in the footer's zone, or else in UTC. If the machine does not know that zone, the job fails at the first
// value that needs it.
//
// # Reading
//
// Only the columns that T names are read from the disk. Names are those of the fields or of their tags. If no name matches exactly, one that
// differs only in case is used, and a tag such as "v,omitempty" also takes the column "v".
//
// A record of a scalar type has the column "value", and a KV has "key" and "value". A column that a file lacks may come from its directory
// names, as in year=2026/month=01.
//
// Where, AnyOf and AllOf select rows before the other columns are decoded. They skip rows by their statistics, unless these contradict
// themselves or come from a writer with known defects.
//
// All encodings are read, and all codecs but LZO. Metadata is validated, so a damaged file is an error.
//
// Each column that is read needs memory for one page and one dictionary, often 1 or 2 MiB. With less, pages are read
// repeatedly, and the summary says so.
//
// Large files are split among tasks, even within row groups. In a file with 8 or more row groups, those of up to 64 MiB
// stay whole, unless they exceed --split-size, the job sorts the rows or uses Checkpoint, Sample or MapBatches, or
// tasks outnumber them (four to one, if no function such as Map processes the rows).
//
// A record that can't be read fails the job with the file, the row and the column, unless --max-failed-records quarantines it.
//
// # Writing
//
// Write uses the types above in the other direction: int is INT(64), a string is STRING, a []byte is BYTE_ARRAY, a time.Time is
// TIMESTAMP(MICROS) in UTC, and a map or a slice of KV is a MAP. A time.Duration is an INT64 of nanoseconds, because Parquet has no type for it. Fields
// that are Optional or slices can be null, others can't.
//
// A time with sub-microsecond precision fails the job, because it would be rounded. Round it first, or use the option Nanoseconds.
//
// Other programs require that a STRING is valid UTF-8 and that a MAP has each key once. Other strings are written with a warning, and a
// record with a key twice fails. The options AsBytes and AsList write them validly.
//
// Pages are compressed with zstd. They have checksums, statistics and an index, so that readers can skip them. A row group has about 128 MiB in
// the file, and less with over 4,096 columns. Its pages are spilled if they do not fit into memory. There is a file for each task, and no
// _metadata file.
//
// Only the plain and dictionary encodings are used, which every reader supports. A float column with NaN gets no bounds
// in that row group, because readers would use them to skip the NaN. A file with dates or timestamps declares the
// Gregorian calendar, so Spark reads early dates correctly in any rebase mode.
//
// An array such as [384]float32 is a list of a fixed size in pyarrow and Polars. It is a plain list if it or an
// enclosing struct is nullable, because older versions of pyarrow can't read a null of a fixed size.
package parquetio
