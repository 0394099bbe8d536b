package failpoint

// Point is a place in the code.
type Point string

// The points, grouped by the process that passes them.
const (
	// MasterApplying is before the leader replicates a batch of commands. MasterApplied is after that, before the
	// leader acts on their results.
	MasterApplying Point = "master.applying"
	MasterApplied  Point = "master.applied"
	// MasterPlanning is after outputs were staged and tasks planned, before a command records it.
	MasterPlanning Point = "master.planning"
	// MasterPublishing is after the replicated decision to publish a job's outputs, before the leader orders that.
	// MasterPublished is after the last one, before the command that ends the job.
	MasterPublishing Point = "master.publishing"
	MasterPublished  Point = "master.published"
	// OutputLinked is after an output has all its parts and its manifest, before it gets its name.
	OutputLinked Point = "output.linked"
	// OutputUploading is after the upload of a part to an object store has begun, before one of its chunks is stored. OutputCompleting is
	// before such an upload is completed.
	OutputUploading  Point = "output.uploading"
	OutputCompleting Point = "output.completing"
	// RunClaimed is after a job has its run's record, before it begins its outputs. RunBegun is after that. RunDeciding is after the staged
	// outputs are kept, before the decision is recorded, and RunDecided is after that. SinkCommitted is after the commit of each output.
	// RunEnding is before a job removes what it has staged, and RunCleaned is after that, before it gives up the record.
	RunClaimed    Point = "run.claimed"
	RunBegun      Point = "run.begun"
	RunDeciding   Point = "run.deciding"
	RunDecided    Point = "run.decided"
	SinkCommitted Point = "sink.committed"
	RunEnding     Point = "run.ending"
	RunCleaned    Point = "run.cleaned"
	// SnapshotWritten is after a snapshot of the masters' state is complete, before it gets its name.
	SnapshotWritten Point = "snapshot.written"

	// PluginWritten is after a plugin is complete on the disk of a master or a worker, before it gets its name.
	PluginWritten Point = "plugin.written"

	// WorkerCommitted is after a worker has committed an attempt's blocks, before the leader knows.
	WorkerCommitted Point = "worker.committed"
	// WorkerAcknowledged is after the leader has acknowledged the ends of attempts, before the worker records that.
	WorkerAcknowledged Point = "worker.acknowledged"

	// ExecutorWorking is in the middle of an attempt. ExecutorCommitting is after everything was computed, before any
	// part or block is committed. ExecutorCommitted is after they were committed, before the agent knows.
	ExecutorWorking    Point = "executor.working"
	ExecutorCommitting Point = "executor.committing"
	ExecutorCommitted  Point = "executor.committed"
)
