// Package zone lets a time keep its location in a batch, without a column for it.
//
// A batch holds a time as 64 bits of seconds and 32 bits of nanoseconds. For a time in UTC, that is all. Any other
// time has the sign bit of its nanoseconds set, and the Number of its zone in place of the upper half of its seconds.
// So schemas, the sizes of rows and the bytes of times in UTC are the same with and without zones.
//
// Invariant: each Number in a batch is one of this process. Whatever writes a batch for another process adds the
// definitions of its zones (AppendDefinitions), and the reader translates the numbers (Renumbering). A definition has
// all rules of its zone, so the reader needs no time zone database. Batches for formats and for the job's own code
// have no numbers, because their codecs write UTC.
//
// The encoding is in docs/format/frame.md#time-zones.
package zone
