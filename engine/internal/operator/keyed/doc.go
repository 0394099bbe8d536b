// Package keyed has what aggregations, groupings and joins have in common. A Side says which fields of a record are its key, and a Keyer
// normalises these to bytes. Scatter sends records to the partitions of their keys, and Frequent finds the keys that cause skew. Order sorts
// spilled records as a hash table does.
//
// The package keeps no records. Package batch defines the bytes and hashes of keys, and package hashtable has the table.
package keyed
