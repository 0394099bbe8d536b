// Package tables compares the readers and writers of Iceberg and Delta Lake with other engines. It needs Java, so it has the build tag spark.
//
// For TestHistories, spark/main.py applies random changes to tables, and records the rows after each. A job's record type is fixed when it is
// compiled, so the test then generates a program with a type for each schema. That program calls Check.
//
// For TestWrites, spark/engines.py lets Spark, PyIceberg, delta-rs and DuckDB read and change the tables that Fletch writes.
//
// This package is not an API.
package tables
