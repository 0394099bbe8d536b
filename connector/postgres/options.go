package postgres

import (
	"errors"
	"fmt"
)

// ReadOption is an option of Read.
type ReadOption interface{ applyRead(*source) error }

// WriteOption is an option of Write.
type WriteOption interface{ applyWrite(*sink) error }

type (
	readOption  func(*source) error
	writeOption func(*sink) error
)

func (o readOption) applyRead(s *source) error { return o(s) }
func (o writeOption) applyWrite(s *sink) error { return o(s) }

// Connections is an option of Read and Write: the most connections that its tasks have open at once in the whole job. The default is 8.
// A Read has one more, which holds its snapshot.
//
// If max_connections or a CONNECTION LIMIT allows fewer, readers wait until there is room for them and their writers.
// Renewing a lease briefly takes another connection. A disconnected worker can exceed the limit until it learns that it
// was declared lost.
type Connections int

const defaultConnections = 8

func (n Connections) applyRead(s *source) error { return n.store(&s.connections) }
func (n Connections) applyWrite(s *sink) error  { return n.store(&s.connections) }

func (n Connections) store(to *int) error {
	if n < 1 {
		return fmt.Errorf("the number of connections, %d, is below 1", n)
	}
	*to = int(n)
	return nil
}

// Where reads only the rows of a Table that meet a condition in SQL. The arguments are its parameters $1, $2 and so on. The condition must
// have the same result whenever it is evaluated, so pass a time as an argument instead of calling now().
func Where(condition string, args ...any) ReadOption {
	return readOption(func(s *source) error {
		switch {
		case s.query != "":
			return errors.New("the option Where is for tables: put the condition into the query")
		case s.condition != "":
			return errors.New("the option Where is given twice: join the conditions with AND")
		}
		s.condition, s.args = condition, args
		return nil
	})
}

// SplitBy divides the rows into ranges of a column that have about equally many rows. Without it, a table is divided by its pages, and a
// view or a query is not divided. The column may have any type that has an order, and should have an index.
//
// It makes one range for each connection or each GiB, and equal values stay in one range. It costs one scan for the
// quantiles and, without an index, another for each range. See also [Repeatable].
func SplitBy(column string) ReadOption {
	return readOption(func(s *source) error {
		s.splitBy = column
		return nil
	})
}

// Repeatable declares that a source with SplitBy has the same rows each time it is read. Without it, the job fails if
// the server shows a reason for doubt, such as a volatile function, a LIMIT over unordered parallel workers, or a
// foreign table, which is outside the snapshot.
func Repeatable() ReadOption {
	return readOption(func(s *source) error {
		s.repeatable = true
		return nil
	})
}

// VisibleRows reads the rows that row-level security shows to the user. Without it, hidden rows fail the job.
//
// The check also covers views, queries and functions, and USING (true) without a restrictive policy passes it. The
// tables that functions use are checked against the user's policies, even if a function is SECURITY DEFINER.
func VisibleRows() ReadOption {
	return readOption(func(s *source) error {
		s.visibleRows = true
		return nil
	})
}

var errTwoModes = errors.New("give only one of the options Replace and Upsert")

// Replace deletes all rows of the table in the transaction that inserts the job's.
//
// The job may read the same table. Replace fails if a BEFORE DELETE trigger or an INSTEAD rule keeps a row, and needs
// SELECT on tables that have one. Under row-level security, it needs BYPASSRLS, or a DELETE policy with USING (true)
// and no restrictive policy. It leaves the old space to VACUUM. See also [Cascade].
func Replace() WriteOption {
	return writeOption(func(s *sink) error {
		if s.keys != nil {
			return errTwoModes
		}
		s.replace = true
		return nil
	})
}

// Cascade lets Replace and repairs delete rows although a foreign key then deletes or changes the rows that refer to
// them. Inserting the same keys again does not undo that.
func Cascade() WriteOption {
	return writeOption(func(s *sink) error {
		s.cascade = true
		return nil
	})
}

// Upsert updates the row that has a record's key, and inserts the record if there is none. The key's columns need a unique index. If two
// records have the same key, the job fails and changes nothing, unless the records consist only of the key, or KeepNewer chooses one.
//
// As in SQL, a key with a NULL equals no other. An update keeps the values of the columns that have no field.
func Upsert(key ...string) WriteOption {
	return writeOption(func(s *sink) error {
		switch {
		case s.replace || s.keys != nil:
			return errTwoModes
		case len(key) == 0:
			return errors.New("the option Upsert needs the columns of the key")
		}
		s.keys = key
		return nil
	})
}

// KeepNewer makes an Upsert update a row only if the record has a greater value in a column, such as a time or a version. NULL is less than
// any value. Of several records with the same key, the one with the greatest value counts. If that is a tie, their other values decide.
//
// The table's row wins a tie with a record. Records with a NULL in the key are not compared, even under NULLS NOT
// DISTINCT.
func KeepNewer(column string) WriteOption {
	return writeOption(func(s *sink) error {
		if s.newer != "" || column == "" {
			return errors.New("the option KeepNewer takes one column")
		}
		s.newer = column
		return nil
	})
}

// RunColumn names a text column in which the commit stores the run that has written a row, as JOB/NAME. It is NULL if
// the job has neither a run name nor a position. The record has no field for it. An Upsert appends " +" once another
// writer has had the same key. Without this option, a run that has appended or upserted rows can't be redone.
//
// A redo replaces the rows that have the run in this column, including your own updates of them. To protect a row, set
// its column to NULL: it then counts as deleted. Like Replace, a redo or rebuild blocks other writers during its
// commit, fires triggers, and may need Cascade. It scans the table, and needs SELECT and DELETE on all rows, and UPDATE
// for an upsert.
//
// The redo of an append or of Replace stops if the table has more or fewer rows of the run than it wrote. A rebuild, or
// the redo of Replace, stops at a row that is not known to be a run's. They don't need this option, but without it,
// they stop after any UPDATE, rewriting ALTER TABLE or restore from a dump.
//
// To keep the column current, each Upsert first joins its keys with the table, and updates the column of the rows that
// it finds, which fires triggers. The redo of an upsert updates the run's rows, deletes those that it no longer
// produces, and upserts its other records. Rows of later runs stay, except that KeepNewer chooses the greater version,
// and on a tie the earlier run. That redo stops in these cases, of which --explain finds only the last two:
//   - It drops a row marked " +", or lowers its version, because the other writer's value is gone.
//   - It would overwrite a row without a run.
//   - It would gain a key, although rows of the run were deleted. If any of the run's records has lost against a row or
//     been overwritten, the deletion of any marked row counts too.
//   - The run, or a later one, wrote the table without Upsert and RunColumn.
//   - Keys have NULLs under NULLS NOT DISTINCT.
func RunColumn(name string) WriteOption {
	return writeOption(func(s *sink) error {
		if s.runColumn != "" || name == "" {
			return errors.New("the option RunColumn takes one column")
		}
		s.runColumn = name
		return nil
	})
}

// StagingSchema names the schema in which the rows wait for the commit. The name is written as in SQL. The default is the table's schema,
// or else the first one on the search path in which the user may create tables.
//
// The staging table is unlogged if a publication covers its schema or all tables, or if the database has a logical
// replication slot and the job lacks this option. Only the job's role, its members and superusers can read it.
//
// If the job is killed, the user's next job that writes to the database drops the table: at once if it sees that the
// process has ended, and otherwise after ten lease terms, or after a day if the job had only just begun. A table whose
// commit was decided stays until a run completes the commit. A table without a lease stays until you drop it.
//
// The state table is created in this schema too. A job does not use the state table of an unrelated role, because that
// role's triggers would run with the job's privileges.
func StagingSchema(name string) WriteOption {
	return writeOption(func(s *sink) error {
		if s.stagingSchema = name; name == "" {
			return errors.New("the option StagingSchema needs a name")
		}
		return nil
	})
}
