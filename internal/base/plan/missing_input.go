package plan

// MissingInputError says that a machine's file system has no file for an input. Another machine may have some.
type MissingInputError struct{ Pattern string }

func (e *MissingInputError) Error() string { return "no file was found for the input " + e.Pattern }
