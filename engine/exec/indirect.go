package exec

// Indirect is a Source whose records only name files. The next operator reads the content from the source, so it is in no batch, and its
// errors reach the job's functions before they reach the engine.
type Indirect interface {
	// Verify is called after a function has failed. An error means that the current file has changed or could not be read, and ends the run.
	Verify() error
}

// verified returns the error of an Indirect source instead of the failure of a function that it may have caused. So the file is not
// quarantined, and the error keeps its class.
func (t *Task) verified(failure error) error {
	if src, ok := t.source.(Indirect); ok && OfRecord(failure) != nil {
		if err := src.Verify(); err != nil {
			t.op = t.root
			return t.withOperator(err)
		}
	}
	return failure
}
