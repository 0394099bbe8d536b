package report

// User is what a user of a cluster has now, and may have.
type User struct {
	Name        string   `json:"name"` // "*" stands for the defaults
	RunningJobs int      `json:"running_jobs"`
	WaitingJobs int      `json:"waiting_jobs"`
	Holdings    Holdings `json:"holdings"`
	UploadBytes int64    `json:"upload_bytes"`
	Quota       Quota    `json:"quota"`
}

// Holdings is what a job or a user has of the workers now.
type Holdings struct {
	Slots        int   `json:"slots"`
	PendingTasks int   `json:"pending_tasks"` // that wait for a slot
	MemoryBytes  int64 `json:"memory_bytes"`
	DiskBytes    int64 `json:"disk_bytes"`
}

// Quota is what a user may have. A limit of zero is none, except for MaxPriority.
type Quota struct {
	Weight         int   `json:"weight"`
	MaxPriority    int   `json:"max_priority"`
	MaxJobs        int   `json:"max_jobs"` // that have not ended
	MaxSlots       int   `json:"max_slots"`
	MaxUploadBytes int64 `json:"max_upload_bytes"`
	MaxDiskBytes   int64 `json:"max_disk_bytes"`
}
