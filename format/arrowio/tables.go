package arrowio

// TablesAsFiles reads the files of a Delta Lake, Iceberg or Hudi table, or of a Spark streaming output, as they are, with any deleted,
// outdated or uncommitted rows. Without it, such an input is an error unless its metadata proves that the files hold the current rows.
func TablesAsFiles() Option { return func(o *options) { o.TablesAsFiles = true } }
