// Package tables compares the readers of Iceberg and Delta Lake with Spark. It needs Java, so it has the build tag spark.
//
// The program in spark/ applies random changes to tables, and records the rows after each. A job's record type is fixed when it is
// compiled, so the test then generates a program with a type for each schema. That program calls Check.
//
// This package is not an API.
package tables
