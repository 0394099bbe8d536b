package plan

// MaxFailedRecords is how many records a job may quarantine. The masters keep an entry for each.
const MaxFailedRecords = 10_000

// RecordID identifies a record by its content, independently of its position. Equal records have equal IDs.
type RecordID [16]byte

// Quarantine lists the records that a task skipped because the job's functions fail on them or its source can't read them.
type Quarantine struct {
	Records []RecordID
	First   string // the error of the first record
	Part    Part   // the task's lines of the quarantine file, one per record; Sink is the job's first output, which holds that file
}
